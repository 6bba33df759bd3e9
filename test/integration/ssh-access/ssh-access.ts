import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GRANT_RECORDS } from '../../../src/core/store/kept-records.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';

export const HOUR = 3_600_000;

/** What a node answers once to a change it cannot make. */
export const REFUSED = {
  kind: 'fail',
  failure: { kind: 'refused', what: 'not changed', why: 'the disk is full', next: 'make room' },
} as const;

/** Nodes with SSH and a jump host on ovh1; `removedKeys` says what happens to keys that GitHub does not have any more. */
export const openSshAccessWorld = (options: WorldOptions, removedKeys: 'ask' | 'apply'): Promise<World> =>
  openWorld({
    ssh: true,
    ...options,
    simulator: { speed: 0, ...options.simulator },
    cluster: {
      house: { ssh: { jump: { node: 'ovh1', host: 'gate.example.org' }, removedKeys } },
      ...options.cluster,
    },
  });

/** Who may log in to the containers of the world that is open: in their files, on the jump host and in the bot's records. */
export function accessIn(world: () => World) {
  const inside = (vmid: number, path: string): string => join(world().simulator.files(vmid), path);
  return {
    inside,
    keysOf: (vmid: number, user = 'alice'): string =>
      readFileSync(inside(vmid, `home/${user}/.ssh/authorized_keys`), 'utf8'),
    grants: async () =>
      (await world().store.keptRecords(GRANT_RECORDS)).map(
        ({ value }) => value as { fingerprints: string[]; id: string },
      ),
    jump: () => world().simulator.nodeProgram('ovh1').jumpKeys.get('bascule-jump') ?? '',
    /** Oscar asks for Alice, Nina approves. */
    async granted(vmid: number, more = ''): Promise<void> {
      const { oscar, nina, becomes, settled } = world();
      await oscar.says(`ssh grant person:@alice vmid:${vmid} ${more}`);
      await nina.clicks('Approve', `CT ${vmid}`);
      await becomes('done', 'ssh grant');
      await settled();
    },
  };
}
