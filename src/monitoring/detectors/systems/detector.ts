import type { Detector, News } from '../../../core/news.ts';
import { weight } from '../../../core/severity.ts';
import type { SystemReport, SystemTrouble } from '../../../core/systems.ts';
import { guestNames } from '../guest-names.ts';
import { stepped } from '../step.ts';
import { reportParts } from './of-guest.ts';
import type { Judged, Scene, System, Trouble } from './system.ts';

/** What a system finds wrong becomes news: after it has lasted, once, and again when it is over. */

export interface SystemMemory {
  readonly own: object;
  /** By key. */
  readonly open: Record<string, Open>;
  /** None: an answer came since. */
  judgedAt?: number;
  report?: SystemReport;
}

interface Open {
  readonly since: number;
  excusedUntil?: number;
  told?: Told;
}

/** Earlier versions kept neither the next step nor the parts. */
type Told = Pick<Trouble, 'title' | 'severity' | 'over' | 'subject' | 'parts' | 'guest' | 'kinds'> & {
  readonly next?: string;
  readonly node?: string;
};

type Untold = Omit<News, 'cluster'>;

export const memoryName = ({ title }: System): string => `system ${title}`;

export const detectorOf = (system: System): Detector<SystemMemory> => ({
  name: memoryName(system),
  blank: { own: system.blank, open: {} },
  frozen: system.frozen,
  wants: system.wants,
  see(memory, observation, world) {
    system.see(memory.own, observation, { at: observation.at, world });
    memory.judgedAt = undefined;
    return { memory, news: [] };
  },
  pass: (before, at, world) =>
    stepped(before, world, (memory) => {
      if (memory.judgedAt !== undefined && Math.abs(at - memory.judgedAt) < 60) return [];
      memory.judgedAt = at;
      return judged(system, memory, { at, world });
    }),
});

export function isIgnored(key: string, { world }: Scene): boolean {
  return world.limits.systems.ignore.some((one) => `${key}/`.toLowerCase().startsWith(`${one}/`.toLowerCase()));
}

function judged(system: System, memory: SystemMemory, scene: Scene): Untold[] {
  const isOff = isIgnored(system.system, scene);
  const found = isOff ? undefined : system.judge(memory.own, scene);
  const troubles = (found?.troubles ?? [])
    .filter(({ key }) => !isIgnored(key, scene))
    .sort((a, b) => weight(b.severity) - weight(a.severity));
  const news = troubles.flatMap((trouble) => ripened(system, memory, hurried(trouble, scene), scene.at));
  const standing = new Set(troubles.map(({ key }) => key));
  for (const [key, open] of Object.entries(memory.open)) {
    if (standing.has(key)) continue;
    delete memory.open[key];
    if (open.told) news.push(endOf(system, key, open.told, open.since, found, scene));
  }
  memory.report =
    found &&
    reportOf(
      system,
      found,
      troubles.map((one) => shown(one, memory.open[one.key]!)),
      scene,
    );
  return [...news, ...(found?.news ?? [])];
}

/** An end without proof of health says so, and is never shown as resolved. */
function endOf(
  system: System,
  key: string,
  told: Told,
  since: number,
  found: Judged | undefined,
  scene: Scene,
): Untold {
  const { subject, node, guest, over, kinds = system.kinds } = told;
  const isOff = isIgnored(system.system, scene) || isIgnored(key, scene);
  const isWell = !isOff && found?.isWell(key) === true;
  const words = found?.ended?.[key] ?? (isWell ? over : subject);
  return {
    kind: kinds.ok,
    severity: 'info',
    phase: 'ends',
    incident: key,
    ...(isWell ? {} : { unseen: true }),
    ...(node ? { node } : {}),
    ...(guest ? { guest } : {}),
    at: scene.at,
    startedAt: since,
    endedAt: scene.at,
    text: isOff ? `${subject} is ignored in the config` : words,
    facts: { system: system.system, subject },
  };
}

const isAsTold = (told: Told, { title, severity, next, parts = [] }: Trouble): boolean =>
  told.title === title &&
  told.severity === severity &&
  (told.next ?? next) === next &&
  (told.parts ?? parts).join() === parts.join();

/** Seconds. What waits for longer has a reason of its own, such as a night that must pass. */
const PASSING = 300;

function hurried(trouble: Trouble, { world }: Scene): Trouble {
  const { after } = trouble;
  const { systemSeconds = PASSING } = world.limits;
  return after === 'shown' || after > PASSING ? trouble : { ...trouble, after: Math.min(after, systemSeconds) };
}

/** Seconds that a node which is back has to start what runs on it. */
const STARTING = 300;

function ripened(system: System, memory: SystemMemory, trouble: Trouble, at: number): Untold[] {
  const { key, severity, title, over, subject, after, seenAt, nature, guests, commands = [], nodes = [] } = trouble;
  memory.open[key] ??= { since: Math.min(trouble.since ?? seenAt, seenAt) };
  // After the clock was set back, it would wait for hours.
  if (memory.open[key].since > at) memory.open[key] = { ...memory.open[key], since: at };
  const open = memory.open[key];
  const { told, since } = open;
  if (trouble.excusedFor) open.excusedUntil = Math.min(at + STARTING, since + trouble.excusedFor);
  if (after === 'shown') return [];
  const waits = seenAt - since < after || (after >= PASSING && seenAt < (open.excusedUntil ?? 0));
  if (told ? isAsTold(told, trouble) : waits) return [];
  const where = nodes.length === 1 && !trouble.isWider ? { node: nodes[0]! } : {};
  const { next, parts, cause, explainedBy, offers, picture, guest, kinds } = trouble;
  open.told = { title, severity, over, subject, next, parts, guest, kinds, ...where };
  const suffering = guests?.all.length ? [`${guests.says}: ${guestNames(guests.all, 8)}`] : [];
  const lines = [title, ...trouble.means, ...suffering, `Next: ${next}`, ...commands];
  return [
    {
      kind: (kinds ?? system.kinds).bad,
      severity,
      phase: told ? 'goes-on' : 'opens',
      incident: key,
      ...where,
      ...(guests?.all.length ? { guests: guests.all.map(named) } : {}),
      ...(nodes.length > 0 && !('node' in where) ? { nodes } : {}),
      ...withoutUndefined({ guest, parts, cause, explainedBy, offers, picture }),
      at,
      startedAt: since,
      // A name with a line break must not become a line of ours.
      text: lines.map((line) => line.replace(/[\r\n]+/g, ' ')).join('\n'),
      facts: {
        ...trouble.facts,
        system: system.system,
        subject,
        ...(nature ? { nature } : {}),
        ...(commands.length > 0 ? { commands: [...commands] } : {}),
      },
    },
  ];
}

const withoutUndefined = <T extends object>(all: T): Partial<T> =>
  Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as Partial<T>;

const named = ({ vmid, name }: NonNullable<News['guest']>) => ({ vmid, ...(name ? { name } : {}) });

function shown(
  { key, severity, title, means, next, commands, nodes, guest, guests }: Trouble,
  { since }: Open,
): SystemTrouble {
  return {
    key,
    severity,
    title,
    means,
    next,
    commands,
    nodes,
    since,
    guest,
    guests: guests && { ...guests, all: guests.all.map(named) },
  };
}

function reportOf({ system, title }: System, found: Judged, troubles: SystemTrouble[], scene: Scene): SystemReport {
  const { state, seenAt, commands, copies, advice = [] } = found;
  return {
    ...reportParts(found),
    ...(commands ? { commands } : {}),
    ...(copies ? { copies } : {}),
    state,
    seenAt,
    system,
    title,
    troubles,
    advice: advice.filter(({ key }) => !isIgnored(key, scene)),
  };
}
