package fencing

import (
	"context"

	"github.com/beevik/etree"
)

// MetaData returns what an agent says of itself, as it holds for a resource: the cluster
// starts and stops it, and names the target and the action itself. Clients that check a
// configuration by it would otherwise refuse every device without a plug.
func MetaData(ctx context.Context, agent string) (string, error) {
	text, err := Ask(ctx, agent, "metadata", nil)
	if err != nil {
		return "", err
	}
	doc := etree.NewDocument()
	if err := doc.ReadFromString(text); err != nil || doc.Root() == nil {
		return text, nil // the reader will say what is wrong with it
	}
	for _, p := range doc.FindElements("//parameter") {
		if name := p.SelectAttrValue("name", ""); name == "action" || name == "plug" || name == "port" {
			p.CreateAttr("required", "0")
		}
	}
	if actions := doc.FindElement("//actions"); actions != nil {
		for _, name := range []string{"stop", "start"} {
			if actions.FindElement("action[@name='"+name+"']") == nil {
				a := actions.CreateElement("action")
				a.CreateAttr("name", name)
				a.CreateAttr("timeout", "20s")
			}
		}
	}
	doc = etree.NewDocumentWithRoot(doc.Root())
	doc.Indent(2)
	return doc.WriteToString()
}
