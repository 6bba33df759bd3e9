import { guestsCalled } from '../../access/pick-guest.ts';
import { type ParsedCommand, parseStructuredCommand } from '../../commands/parse.ts';
import type { CommandRegistry } from '../../commands/registry.ts';
import type { Guest, VisibleCluster } from '../../core/cluster/cluster.ts';
import { findNodeByName } from '../../core/cluster/find-node.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { commandForKind, findSelectedGuests, MAX_GUESTS_PER_REQUEST } from '../../core/commands/guest-selection.ts';
import { Failed, fail, failure } from '../../core/failure.ts';
import { sameRequestFor } from '../../core/plans/some-guests.ts';
import { guestLabel } from '../../core/pve/guest-label.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { listFirstNames } from '../../core/text/format.ts';

const MAX_NAMED = 8;

const notRun = ({ command }: ParsedCommand, why: string): string =>
  `${shownCommandName(command)} ${WAS_NOT_RUN}: ${why}`;

/**
 * Turns `reboot tag:db` into `ct reboot vmid:101,102`. Only these numbers are planned and stored, so a guest that gets
 * the tag later is never part of the request. It reads nothing about any single guest.
 */
export async function selectGuests(
  typed: ParsedCommand,
  typedTerms: readonly string[],
  reader: VisibleCluster,
  registry: CommandRegistry,
  root: string,
): Promise<ParsedCommand> {
  assertFewEnough(typed, new Set(typedTerms).size);
  const { parsed, terms } = await withoutNodes(typed, typedTerms, reader);
  const guests = await findSelectedGuests(terms, reader, parsed.command);
  assertFewEnough(parsed, guests.length);
  if (guests.length > 1) assertOptionsSuitSeveral(parsed);
  if (!parsed.command.shortFor) assertOfOwnKind(parsed, guests);
  const options = { ...parsed.options, vmid: guests.map(({ vmid }) => vmid).join(',') };
  const names = new Set(guests.map(({ type }) => commandForKind(parsed.command.name, type)));
  const [first, other] = [...names].map((name) => parseStructuredCommand(name, options, registry, root));
  if (!first) throw new Error('a selection has no guest');
  return { ...first, forOtherKind: other?.command, ...(other && { guests }) };
}

function assertFewEnough(parsed: ParsedCommand, count: number): void {
  if (count <= MAX_GUESTS_PER_REQUEST) return;
  const why = `One request takes at most ${MAX_GUESTS_PER_REQUEST} guests`;
  const what = notRun(parsed, `${count} guests are too many`);
  fail('bad-input', { what, why, next: 'split them into several requests', parameters: { vmid: why } });
}

/** In `migrate web1, ovh2` the node is the target, which the parser could not know. Any other node is refused. */
async function withoutNodes(parsed: ParsedCommand, terms: readonly string[], reader: VisibleCluster) {
  const { command, options } = parsed;
  const [guests, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
  const node = terms.find((term) => findNodeByName(nodes, term) && guestsCalled(guests, term).length === 0);
  if (node === undefined) return { parsed, terms };
  const slot = command.positional?.find((name) => command.options[name]?.completes === 'node' && !options[name]);
  if (slot !== undefined && terms.indexOf(node) === terms.length - 1)
    return { parsed: { command, options: { ...options, [slot]: node } }, terms: terms.slice(0, -1) };
  const why = 'A list takes only containers and VMs';
  const what = notRun(parsed, `${node} is a node`);
  return fail('bad-input', { what, why, next: `leave ${node} out`, parameters: { vmid: why } });
}

function assertOptionsSuitSeveral(parsed: ParsedCommand): void {
  for (const [name, text] of Object.entries(parsed.options)) {
    const why = `Several guests cannot share ${name}:${text}`;
    const option = parsed.command.options[name];
    if (!option?.isForOneGuest?.(option.schema.parse(text))) continue;
    const what = notRun(parsed, `this ${name} is for one guest`);
    fail('bad-input', { what, why, next: 'make one request for each guest', parameters: { [name]: why } });
  }
}

/** Whether `ct reboot tag:db` means the VMs with that tag too is for the person to say. */
function assertOfOwnKind(parsed: ParsedCommand, guests: readonly Guest[]): void {
  const { name } = parsed.command;
  const own = guests.filter(({ type }) => commandForKind(name, type) === name);
  const others = guests.filter((guest) => !own.includes(guest));
  if (others.length === 0) return;
  const kind = others[0]?.type === 'qemu' ? 'containers' : 'VMs';
  const offer = (label: string, chosen: readonly Guest[]) => {
    const members = chosen.map(({ type, vmid }) => ({ command: commandForKind(name, type), vmid }));
    return { label, ...sameRequestFor(members, parsed.options) };
  };
  const all = offer('All of these guests', guests);
  const labels = others.map((guest) => guestLabel(guest));
  const refusal = failure('bad-input', {
    what: notRun(parsed, `it takes only ${kind}`),
    why: `Your selection includes ${listFirstNames(labels, MAX_NAMED)}`,
    next: cardText`for all of them, use ${asCode(`{root}${all.line}`)}`,
  });
  throw new Failed(refusal, { offers: own.length > 0 ? [all, offer(`Only the ${kind}`, own)] : [all] });
}
