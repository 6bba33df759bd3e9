import type { ByHand, ByHandFacts } from '../../../src/core/by-hand.ts';
import type { GuestType } from '../../../src/core/guests.ts';
import { GUEST_TOOL } from '../../guest/type-words.ts';
import { nodeOfGuest, vmidWord } from './words.ts';

/** How people change disks and protection without the bot. A line with a wrong key would replace a disk, so there is none. */

export const diskByHand = (does: string, button: string) => (): ByHand => ({
  does,
  inProxmox: `under Resources or Hardware of the guest, with ${button}`,
});

export const protectionByHand =
  (type: GuestType, isOn: boolean) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    return {
      does: isOn ? `protect ${vmid}` : `lift the protection of ${vmid}`,
      on: nodeOfGuest(facts),
      lines: [`${GUEST_TOOL[type]} set ${vmid} --protection ${isOn ? 1 : 0}`],
    };
  };
