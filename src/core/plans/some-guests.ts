import type { CommandOffer } from '../chat/card.ts';
import { formatCommandLine } from '../text/format-command-line.ts';
import type { Plan } from './plan.ts';

type Options = Readonly<Record<string, string>>;

/** A guest of a request for several, with the command that it would get alone. */
export interface GuestWithCommand {
  readonly command: string;
  readonly vmid: number;
}

/** A plan for one guest has no members, and gives undefined. */
export const memberGuests = ({ members }: Plan): readonly GuestWithCommand[] | undefined =>
  members?.flatMap(({ command, target: { vmid } }) => (vmid ? { command, vmid } : []));

/** The option that names these guests. `replication enable` names them by their jobs, or by a guest with only one. */
export function selectionOf(command: string, vmids: readonly number[], { job = '' }: Options): Options {
  const jobOf = (vmid: number) => job.split(/[\s,]+/).find((id) => id.startsWith(`${vmid}-`)) ?? vmid;
  return command === 'replication enable' ? { job: vmids.map(jobOf).join(',') } : { vmid: vmids.join(',') };
}

/** The same request for only these guests, of which there is at least one. `line` is how it is typed after the root. */
export function sameRequestFor(
  guests: readonly GuestWithCommand[],
  typed: Options,
): Pick<CommandOffer, 'command' | 'options'> & { readonly line: string } {
  const [first = '', ...others] = new Set(guests.map(({ command }) => command));
  // Only the short form, such as `reboot`, takes both containers and VMs.
  const command = others.length > 0 ? first.replace(/^\S+ /, '') : first;
  const vmids = guests.map(({ vmid }) => vmid);
  // What somebody saw of a node holds only for that moment, so a form asks for it again.
  const { seen, ...lasting } = typed;
  const isProof = seen !== undefined && first.endsWith(' recover');
  const options = { ...(isProof ? lasting : typed), ...selectionOf(command, vmids, typed) };
  return { command, options: isProof ? { ...options, seen: '' } : options, line: formatCommandLine(command, options) };
}

/** The button of a refusal, by a check or by a policy, for the guests that were not refused. */
export function offerForOthers(others: readonly GuestWithCommand[], typed: Options): readonly CommandOffer[] {
  if (others.length === 0) return [];
  const { command, options } = sameRequestFor(others, typed);
  return [{ label: `Ask for the other ${others.length === 1 ? 'guest' : others.length}`, command, options }];
}
