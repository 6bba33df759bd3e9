import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { cephFrom } from '../../../adapters/proxmox/ceph.ts';
import { CephPoolsAnswer, CephStatusAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { reasonsCephNeedsNode } from '../../../src/core/pve/node-needed.ts';
import { describeMissingCephDaemons } from '../../../src/core/systems/ceph.ts';

/** As `crushtool -d` writes it. */
const MAP = `# buckets
host ovh1 {
	id -3		# do not change unnecessarily
	alg straw2
	item osd.0 weight 1.81940
}
host ovh2 {
	id -5		# do not change unnecessarily
	alg straw2
	item osd.1 weight 1.81940
}
host ovh3 {
	id -7		# do not change unnecessarily
}

# rules
rule replicated_rule {
	id 0
	type replicated
	step take default
	step chooseleaf firstn 0 type host
	step emit
}
rule anywhere {
	id 1
	type replicated
	step take default
	step choose firstn 0 type osd
	step emit
}
`;

const status = (agreeing: readonly string[]) =>
  CephStatusAnswer.parse({
    quorum_names: agreeing,
    monmap: { num_mons: 3 },
    pgmap: { num_pgs: 33, pgs_by_state: [{ state_name: 'active+clean', count: 33 }] },
  });
const pool = (pool_name: string, size: number, min_size: number, crush_rule_name = 'replicated_rule') => ({
  ...{ pool_name, size, min_size, crush_rule_name },
});
const without = (node: string, ...pools: object[]) =>
  reasonsCephNeedsNode(node, cephFrom(status(['ovh1', 'ovh2', 'ovh3']), CephPoolsAnswer.parse(pools), MAP)).map(
    ({ why }) => why,
  );

test('Ceph can do without the disks of a node while each pool keeps the copies that it needs', () => {
  expect(without('ovh1', pool('vms', 3, 2))).toEqual([]);
  expect(without('ovh1', pool('vms', 3, 2), pool('old', 2, 2))).toEqual([
    'Without the disks of ovh1, Ceph pool old stops: it needs 2 of 2 copies',
  ]);
  expect(without('ovh3', pool('old', 2, 2))).toEqual([]);
});

test('a pool that does not choose among nodes may have all its copies on one', () => {
  const [why] = without('ovh2', pool('scratch', 3, 2, 'anywhere'));
  expect(why).toContain('Ceph pool scratch may have several copies of the same data on ovh2');
});

function recorded(name: string, more: object = {}) {
  const text = readFileSync(
    new URL(`../../fixtures/recordings/programs/ceph/${name}/status.json`, import.meta.url),
    'utf8',
  );
  return cephFrom(CephStatusAnswer.parse({ ...JSON.parse(text), ...more }), [], '');
}

test('each kind of daemon that was up is missed, also one that only stood by or that Ceph does not count', () => {
  const fsmap = (status: string, standbys: number) => ({ fsmap: { by_rank: [{ status }], 'up:standby': standbys } });
  const { up = {} } = recorded('health-ok', fsmap('up:active', 1));
  const missed = (name: string, more: object = fsmap('up:active', 1)) =>
    describeMissingCephDaemons(up, recorded(name, more)).join();
  expect(missed('ok-after-osd-return')).toBe('');
  expect(missed('warn-osd-down')).toContain('2 of its 3 OSDs');
  expect(missed('warn-mon-down')).toContain('2 of its 3 monitors');
  expect(missed('warn-mgr-down')).toContain('0 of its 1 managers');
  expect(missed('health-ok', fsmap('up:active', 0))).toContain('1 of its 2 metadata servers');
  expect(missed('health-ok', fsmap('up:replay', 1))).toContain('1 of its 2 metadata servers');
  expect(missed('health-ok', { fsmap: undefined })).toContain('does not say how many metadata servers');
  expect(recorded('err-full')).toMatchObject({ health: 'HEALTH_ERR', errors: expect.arrayContaining(['OSD_FULL']) });
});
