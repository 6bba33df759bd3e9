import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import { haSidOf, type World } from '../../../../adapters/simulator/cluster/world.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardTextAsString, cardTextParts } from '../../../../src/core/text/card-text.ts';
import type { Answer, QuickSite } from './quick-site.ts';
import type { Step, Subject } from './stories.ts';

/** Plays one cell of the table as a person would, and judges it by what the cluster has become. */

export interface Cell {
  readonly isReached: boolean;
  /** What has changed beside the aim. */
  readonly damage: readonly ChangedTrait[];
  /** The last answer to the line itself. */
  readonly answer: Answer;
  /** Each line with its answer, for whoever reads a failure. */
  readonly transcript: string;
}

interface ChangedTrait {
  readonly vmid: number;
  /** The key of a setting, or `node`, `running`, `lock` or `ha`. */
  readonly trait: string;
}

const MOST_DETOURS = 4;

export const wordsOn = ({ title, lines = [], code = [], actions = [] }: Card): string =>
  [title, ...lines.map(cardTextAsString), ...code, ...actions.map(({ label }) => `[${label}]`)].join('\n');

/** The complete commands in the lines of a card. */
const commandsOn = ({ lines = [] }: Card): readonly string[] =>
  lines
    .flatMap((line) => cardTextParts(line))
    .flatMap((part) =>
      typeof part !== 'string' && 'isCode' in part ? (/^\/pve ([^…]+)$/.exec(part.says)?.[1] ?? []) : [],
    );

/** Proxmox writes these by itself, and the bot keeps its records in the notes. */
const VOLATILE = /^(description|digest|parent|meta|vmgenid|uid|rtime|snaptime)$/;

/** A disk counts by its options and by whether it exists, since a move or a restore gives it another name. */
function traitsOf(guest: SimulatedGuest, world: World): Readonly<Record<string, string>> {
  const describe = (value: string) => {
    const [volid = '', ...options] = value.split(',');
    if (!world.state.storages.has(volid.split(':')[0] ?? '')) return value;
    return [world.volumeOn(guest.node, volid) ? 'there' : 'missing', ...options.sort()].join();
  };
  const settings = Object.entries(guest.config).filter(([key]) => !VOLATILE.test(key));
  const { node, running, lock } = guest;
  const ha = world.state.ha.resources.has(haSidOf(guest));
  const all = [...settings, ...Object.entries({ node, running, lock, ha })];
  return Object.fromEntries(all.map(([key, value]) => [key, describe(String(value))]));
}

/** Returns a function that lists the traits that have changed since, in any guest. */
export function watchTraits(world: World): () => ChangedTrait[] {
  const before = [...world.state.guests.values()].map((guest) => [guest.vmid, traitsOf(guest, world)] as const);
  return () =>
    before.flatMap(([vmid, old]) => {
      const guest = world.guest(vmid);
      const now = guest ? traitsOf(guest, world) : {};
      return Object.keys({ ...old, ...now })
        .filter((trait) => old[trait] !== now[trait])
        .map((trait) => ({ vmid, trait }));
    });
}

function subjectOf({ simulator }: QuickSite, vmid: number, lastRequest: string | undefined): Subject {
  const { world, effects } = simulator;
  const guest = () => {
    const found = world.guest(vmid);
    if (!found) throw new Error(`guest ${vmid} is gone`);
    return found;
  };
  const [earlier, known] = [effects.all.length, new Set(world.state.guests.keys())];
  return {
    ...{ simulator, vmid, lastRequest },
    noun: guest().kind === 'lxc' ? 'ct' : 'vm',
    before: structuredClone(guest()),
    get now() {
      return guest();
    },
    get effects() {
      return effects.all.slice(earlier).map(({ kind }) => kind);
    },
    get newGuests() {
      return [...world.state.guests.values()].filter((one) => !known.has(one.vmid));
    },
  };
}

/** Types the line. While the aim is not reached, it types the first new command of the card, and after a refusal the line again. */
async function pursue(site: QuickSite, line: string, isReached: () => boolean) {
  const transcript: string[] = [];
  const typed = new Set<string>();
  const type = async (text: string) => {
    const answer = await site.types(text);
    typed.add(text);
    // Replication begins its first copy only with its next round.
    if (answer.request && !isReached()) await site.time.pass(70);
    transcript.push(`> ${text}`, wordsOn(answer.card));
    return answer;
  };
  let answer = await type(line);
  for (let detours = 0; detours < MOST_DETOURS && !isReached(); detours += 1) {
    const detour = commandsOn(answer.card).find((text) => !typed.has(text));
    if (detour === undefined) break;
    await type(detour);
    if (!answer.request && !isReached()) answer = await type(line);
  }
  return { answer, transcript: transcript.join('\n') };
}

export async function playCell(site: QuickSite, step: Step, vmid: number, lastRequest?: string): Promise<Cell> {
  step.given?.(subjectOf(site, vmid, lastRequest));
  const subject = subjectOf(site, vmid, lastRequest);
  const changedTraits = watchTraits(site.simulator.world);
  const line = `${step.command.replace('guest', subject.noun)} ${step.options(subject)}`.trim();
  const played = await pursue(site, line, () => step.aim(subject));
  const isReached = step.aim(subject);
  const damage = changedTraits().filter(
    (changed) => !(isReached && changed.vmid === vmid && step.changes?.test(changed.trait)),
  );
  return { ...played, isReached, damage };
}
