package alert

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/quorate/quorate/pkg/sys/version"
)

// chatText keeps chat servers from reading an agent's words as a link or a mention.
var chatText = strings.NewReplacer("&", "&amp;", "<", "&lt;")

func (j Job) post(ctx context.Context) error {
	m := j.Message
	m.Text = chatText.Replace(m.Text)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, j.Secret, bytes.NewReader(encode(m)))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "quorate/"+version.Version)
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Do(req)
	if err != nil {
		if inner, ok := errors.AsType[*url.Error](err); ok {
			err = inner.Err
		}
		// Some services have the token in the name of the host, and a malformed answer is
		// quoted, which may be the request sent back.
		text := err.Error()
		for _, part := range []string{req.URL.RequestURI(), req.URL.Hostname()} {
			if part != "/" {
				text = strings.ReplaceAll(text, part, "****")
			}
		}
		return errors.New("the webhook cannot be reached: " + text)
	}
	// The body and the status line may repeat the URL, so only the code is told.
	defer resp.Body.Close()
	switch code := resp.StatusCode; code / 100 {
	case 2:
		return nil
	case 3:
		return fmt.Errorf("the webhook answers %d, and a redirection is not followed; give the final URL", code)
	default:
		return fmt.Errorf("the webhook answers %d %s", code, http.StatusText(code))
	}
}
