package filesync

import (
	"context"
	"crypto/ecdh"
	"crypto/hpke"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/client/adminapi"
)

// A new key travels encrypted to one daemon, so that whoever has the old key and records the traffic does not learn it.
func kem() hpke.KEM { return hpke.DHKEM(ecdh.X25519()) }

const sealInfo = "quorate key rotation"

func seal(key link.Key, recipient []byte) ([]byte, error) {
	public, err := kem().NewPublicKey(recipient)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(key)
	if err != nil {
		return nil, err
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(sealInfo), text)
}

// unseal adds the key of the present rotation. The caller holds mu.
func (k *Keeper) unseal(sealed []byte) error {
	var key link.Key
	text, err := hpke.Open(k.recipient, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(sealInfo), sealed)
	if err == nil {
		err = json.Unmarshal(text, &key)
	}
	if rotation := k.Edition.Rotation(); err != nil || rotation == nil || rotation.Digest != key.Digest() {
		return errors.New("this is not the key that is awaited here")
	}
	if err = k.addKey(key); err != nil {
		k.failure, k.failures = err.Error(), k.failures+1
	}
	return err
}

// AddKey makes this voter accept a key.
func (k *Keeper) AddKey(key *link.Key) error {
	if key == nil {
		return errors.New("the request has no key")
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.addKey(*key)
}

func (k *Keeper) addKey(key link.Key) error {
	keys := k.Machine.Keys()
	if _, has := numberOf(keys, key.Digest()); has {
		return nil
	}
	for step := range 16 {
		if id := (keys.Sign + step) % 16; keys.ByID[id].Method == "" {
			keys.ByID = maps.Clone(keys.ByID)
			keys.ByID[id] = key
			return k.Machine.SetKeys(keys)
		}
	}
	return errors.New("authkeys has 16 keys; delete one that is not in use, and run quorate reload")
}

func numberOf(keys link.Keys, digest string) (id int, has bool) {
	for id, key := range keys.ByID {
		if key.Digest() == digest {
			return id, true
		}
	}
	return 0, false
}

// rotate does this voter's share of a rotation, and returns the silent voters that it waits for.
func (k *Keeper) rotate(ctx context.Context, r round) (awaited []string, err error) {
	rotation := *r.Edition.Rotation()
	keys, has, err := k.useKey(rotation)
	if !has || err != nil || !r.view.Quorum { // without quorum, the list of voters may be out of date
		return nil, err
	}
	sends, err := k.Machine.PeerKeys()
	if err != nil {
		return nil, err
	}
	sends[k.Self] = keys.ByID[keys.Sign].Digest()
	id, _ := numberOf(keys, rotation.Digest)
	complete := true
	for _, e := range k.Cluster.Electorate() {
		if e.Votes == 0 && !e.Counts || slices.Contains(rotation.Without, e.Name) {
			continue
		}
		theirs := r.reports[e.Name]
		holds := e.Name == k.Self || theirs != nil && slices.Contains(theirs.Keys, rotation.Digest)
		// A machine that was set up with the new key cannot answer yet, but its heartbeats show that it has it.
		if sends[e.Name] == rotation.Digest || holds && rotation.Stage == adminapi.Accept {
			continue
		}
		if complete = false; theirs == nil && e.Name != k.Self {
			awaited = append(awaited, e.Name)
		} else if !holds {
			sealed, err := seal(keys.ByID[id], theirs.Recipient)
			if err != nil {
				return nil, err
			}
			_, _ = k.Ask(ctx, e.Name, &adminapi.Sync{Sealed: sealed}) // it reports its own failure, and the next round sends again
		}
	}
	if !complete || rotation.Stage == adminapi.Retire {
		return awaited, nil
	}
	rotation.Stage++
	entry := r.Edition[adminapi.PartKey]
	entry.Change.Key = &rotation
	k.mu.Lock()
	defer k.mu.Unlock()
	return nil, k.update(adminapi.Edition{adminapi.PartKey: entry})
}

// useKey brings authkeys to the stage of a rotation, if it has the new key, and returns the keys.
func (k *Keeper) useKey(rotation adminapi.Rotation) (keys link.Keys, has bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys = k.Machine.Keys()
	id, has := numberOf(keys, rotation.Digest)
	// A later rotation may have added its key since the round began.
	if now := k.Edition.Rotation(); !has || now == nil || now.Digest != rotation.Digest {
		return keys, false, nil
	}
	switch {
	case rotation.Stage == adminapi.Retire && len(keys.ByID) > 1:
		keys = link.Keys{Sign: id, ByID: map[int]link.Key{id: keys.ByID[id]}}
	case rotation.Stage >= adminapi.Send && keys.ByID[keys.Sign].Digest() != rotation.Digest:
		keys.Sign = id
	default:
		return keys, true, nil
	}
	return keys, true, k.Machine.SetKeys(keys)
}
