package crm

import (
	"context"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// checkPassword finds the password of a virtual service, which is not a parameter of the
// director resource but a setting among its meta attributes.
func (c *secretCall) checkPassword(setup *lvs.Setup) (service *lvs.Service, setting string, err error) {
	name, setting, ok := lvs.SecretSetting(c.name)
	if !ok {
		return nil, "", exitcode.Errorf(exitcode.Usage, "cibsecret: the secrets of %s are lvs.SERVICE.password and lvs.SERVICE.radius-password", c.resource)
	}
	if service = setup.Find(name); service == nil {
		return nil, "", exitcode.Errorf(exitcode.NoSuchObject, "cibsecret: there is no virtual service %s; use -C for one that does not exist", name)
	}
	return service, setting, nil
}

func (c *secretCall) readCheckPassword(root *cib.Element) error {
	setup, _ := lvs.Read(root) // a wrong definition has a password too
	service, setting, err := c.checkPassword(&setup)
	if err == nil {
		c.inCIB = service.Get(setting)
	}
	return err
}

// writeCheckPassword changes the setting; "" removes it.
func (c *secretCall) writeCheckPassword(ctx context.Context, value string) error {
	doc, err := source.Load(ctx, c.env, source.Source{})
	if err != nil {
		return err
	}
	setup, _ := lvs.Read(doc.Root) // Write validates it
	service, setting, err := c.checkPassword(&setup)
	if err != nil {
		return err
	}
	service.Settings[setting] = value
	want, err := lvs.Write(doc.Root, setup)
	if err != nil {
		return exitcode.Errorf(exitcode.DataErr, "cibsecret: %w", err)
	}
	plan, err := admin.NewPlan(doc.Root, want, false)
	if plan == nil || err != nil {
		return err
	}
	return source.Edit(ctx, c.env, plan.Op("cibsecret changes "+c.name))
}
