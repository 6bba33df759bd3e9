import { describe, expect, test } from 'vitest';
import { CephDriver, DOWN, healthy, STATUS, status } from './ceph-driver.ts';

const ABSENT = 'binary not installed: /usr/bin/ceph-mon';

describe('a call that fails', () => {
  test.each([500, 596, 0])('with %i on every node is the worst news', (code) => {
    const watch = healthy();
    expect(watch.fails(code, 'got timeout')).toEqual([]);
    expect(watch.report?.state).toBe('unknown');
    watch.passes(60);
    expect(watch.fails(code, 'got timeout')).toEqual(['ceph-health critical opens']);
    expect(watch.hears(status())).toEqual(['ceph/monitors ends info']);
  });

  test('says nothing of Ceph while Proxmox is out of reach too, or the token may not ask', () => {
    const watch = healthy();
    for (const code of [0, 0, 0, 403, 403]) {
      watch.at += 60;
      expect(watch.fails(code, 'no')).toEqual([]);
    }
  });

  test.each([ABSENT, 'got timeout'])('on one node (%s) makes another one the node to ask', (error) => {
    const watch = healthy();
    watch.fails(500, error);
    expect(watch.asked).toContain('/nodes/ovh2/ceph/status');
    expect(watch.hears(status(), 10, '/nodes/ovh2/ceph/status')).toEqual([]);
    expect(watch.asked).toEqual(['/nodes/ovh2/ceph/status']);
  });

  test('since Ceph was removed on purpose ends its alerts', () => {
    const watch = new CephDriver();
    watch.hears(status(DOWN));
    expect(watch.fails(500, ABSENT)).toEqual([]);
    expect(watch.fails(500, 'pveceph configuration not initialized')).toEqual(['ceph-ok info ends']);
    expect(watch.report).toBeUndefined();
  });

  test('where none is installed is nothing, and other nodes are asked only if a storage is on Ceph', () => {
    const watch = new CephDriver();
    watch.passes(0);
    watch.fails(500, ABSENT);
    expect([watch.report, watch.asked]).toEqual([undefined, [STATUS]]);
    watch.hears([{ type: 'storage', plugintype: 'rbd' }], 1, '/cluster/resources');
    expect(watch.asked).toHaveLength(4);
  });
});

test.each([
  [undefined],
  ['x'],
  [{}],
  [{ health: status().health }],
  [{ ...status(), health: { overall_status: 'HEALTH_OK' } }],
])('an answer that cannot be read (%#) is unknown and ends nothing', (data) => {
  const watch = new CephDriver();
  watch.hears(status(DOWN));
  expect([...watch.hears(data), ...watch.hears(data)]).toEqual([]);
  expect(watch.report?.unknown?.[0]).toContain('a form that Bascule does not know');
});
