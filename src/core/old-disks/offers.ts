import type { Advice, CommandOffer } from '../chat/card.ts';
import { GUEST_NOUN } from '../pve/type-words.ts';
import type { SetAside } from '../store/set-aside.ts';
import { cardText, commandText } from '../text/card-text.ts';

/** The buttons about old disks, which alerts, plans and results share. `node` keeps the disks. */

export const goBackOffer = ({ vmid, type, node }: Pick<SetAside, 'vmid' | 'type' | 'node'>): CommandOffer => ({
  label: `Start ${vmid} from its old disks`,
  command: `${GUEST_NOUN[type]} recover`,
  options: { vmid: String(vmid), target: node },
});

/** The step for a guest that has not run since its restore. It is off, so the button may be green. */
export function goBackAdvice(guest: Pick<SetAside, 'vmid' | 'type' | 'node'>): Advice & { command: CommandOffer } {
  const command: CommandOffer = { ...goBackOffer(guest), style: 'primary' };
  const says = cardText`start ${guest.vmid} from its old disks: ${commandText(command.command, command.options)}`;
  return { id: 'go-back', says, needs: [], command };
}

export const deleteOffer = ({ vmid, node }: Pick<SetAside, 'vmid' | 'node'>): CommandOffer => ({
  label: `Delete old disks of ${vmid}`,
  command: 'disk remove',
  options: { vmid: String(vmid), node },
});
