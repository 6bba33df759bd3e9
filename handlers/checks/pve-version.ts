import { defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import { UPGRADE_PVE, whyPveIsTooOld } from '../../src/core/pve/versions.ts';
import { quorumCheck } from './quorum.ts';

/** All that plans and checks know of Proxmox is from versions 8 and 9. */
export const pveVersionCheck = defineCheck({
  name: 'pve-version',
  kinds: quorumCheck.kinds,
  async inspect(_changes, { everything, what }) {
    const why = whyPveIsTooOld(await everything.version());
    if (why) fail('conflict', { what, why, next: UPGRADE_PVE });
    return {};
  },
});
