package alert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"
)

// Timeout bounds one attempt.
const Timeout = 15 * time.Second

// Job is one attempt to deliver a message.
type Job struct {
	Target  Target  `json:"target"`
	Secret  string  `json:"secret"`
	Message Message `json:"message"`
	// Headers are the values of the secret headers.
	Headers map[string]string `json:"headers,omitempty"`
	// Account runs the program or sendmail; nil is that of this process.
	Account *syscall.Credential `json:"account,omitempty"`
}

// Run delivers the message. Its error does not have the secret in it.
func (j Job) Run(ctx context.Context) error {
	err := j.Target.Check(j.Secret)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	switch m := j.Message; j.Target.Kind {
	case Mail:
		err = j.mail(ctx)
	case Webhook:
		err = j.post(ctx)
	case Program:
		err = run(ctx, j.Account, encode(m), []string{"QUORATE_ALERT_KIND=" + string(m.Kind), "QUORATE_ALERT_STATE=" + string(m.State),
			"QUORATE_ALERT_SUBJECT=" + m.Subject, "QUORATE_ALERT_TEXT=" + m.Text}, j.Target.To)
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("the %s did not get through within %v", j.Target.Kind, Timeout)
	case j.Secret != NoSecret:
		return errors.New(line(strings.ReplaceAll(err.Error(), j.Secret, "****"), 300))
	}
	return errors.New(line(err.Error(), 300))
}

func encode(m Message) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(m) // strings and a time of this era
	return b.Bytes()
}
