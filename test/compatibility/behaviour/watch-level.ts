import type { Simulator } from '../../../adapters/simulator/index.ts';

export type Roles = typeof import('../../../adapters/proxmox/roles.ts');

const TOKEN = 'bascule@pve!watch';

/**
 * Gives a token just the roles that a release's `bascule init` gives it at the level `watch`. Returns the settings that
 * set such a cluster apart: it is read-only, and has no SSH.
 */
export function setUpToWatch(simulator: Simulator, { WATCH_ROLE, AGENTS_ROLE }: Roles) {
  simulator.revoke(TOKEN, '/');
  for (const { name, path, privileges } of [WATCH_ROLE, AGENTS_ROLE]) {
    simulator.world.state.roles.set(name, { privs: [...privileges], special: false });
    for (const holder of ['bascule@pve', TOKEN]) simulator.grant(holder, path, name);
  }
  return { token: simulator.token(TOKEN), readonly: true, shell: undefined };
}
