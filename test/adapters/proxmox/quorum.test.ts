import { expect, test } from 'vitest';
import { readMembership } from '../../../adapters/proxmox/membership.ts';
import { RawReader } from '../../../adapters/proxmox/raw-reader.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { isQuorateByAnswer } from '../../../src/monitoring/detectors/ha/answers.ts';
import { connect, pinned, replay } from '../../support/fakes/proxmox-connection.ts';
import { json } from '../../support/fakes/proxmox-recordings.ts';

test.each([
  { when: 'after pvecm expected 1', online: [1, 0, 0], cached: 0, ha: 1, quorate: true },
  { when: 'on a node that is cut off', online: [1, 0, 0], cached: 0, ha: 0, quorate: false },
  { when: 'after the last node has lost its QDevice', online: [1, 0], cached: 1, ha: 0, quorate: false },
  { when: 'with a QDevice and no answer from HA', online: [1, 0], cached: 1, ha: 'cut', quorate: true },
  { when: 'in a minority with no answer from HA', online: [1, 0, 0], cached: 0, ha: 'cut', quorate: false },
  { when: 'in a majority, without asking HA', online: [1, 1, 0], cached: 1, ha: undefined, quorate: true },
])('commands and monitoring agree on quorum $when', async ({ online, cached, ha, quorate }) => {
  const nodes = online.map((up, n) => ({ type: 'node', name: `pve${n}`, online: up, local: Number(n === 0) }));
  let wasHaAsked = false;
  const server = await replay(({ path }) => {
    if (path.endsWith('/cluster/status')) return json({ data: [{ type: 'cluster', quorate: cached }, ...nodes] });
    if (!path.endsWith('/ha/status/current')) return json({ data: [] });
    wasHaAsked = true;
    return ha === 'cut' ? ha : json({ data: [{ id: 'quorum', type: 'quorum', quorate: ha }] });
  });
  const client = connect([server], pinned(server));
  expect((await readMembership(client, systemClock)).quorate).toBe(quorate);
  expect(isQuorateByAnswer(await new RawReader(client, systemClock).look('/cluster/status'))).toBe(quorate);
  expect(wasHaAsked).toBe(ha !== undefined);
});
