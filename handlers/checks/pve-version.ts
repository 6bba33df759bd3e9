import { defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { UPGRADE_PVE, whyPveIsTooOld } from '../../src/core/pve/versions.ts';

/** All that plans and checks know of Proxmox is from versions 8 and 9. */
export const pveVersionCheck = defineCheck({
  name: 'pve-version',
  // What needs no quorum does not depend on how Proxmox changes its configuration.
  unlessSkipped: 'quorum',
  async inspect(_changes, { everything }) {
    const why = whyPveIsTooOld(await everything.version());
    if (why) throwRefusal('conflict', { why, next: UPGRADE_PVE });
    return {};
  },
});
