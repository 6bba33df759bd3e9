import type { Config } from '../config/schema.ts';
import type { Sizes } from '../core/changes/change.ts';
import type { Command } from '../core/command.ts';
import { fail } from '../core/failure.ts';
import { configuredServices, type Platform } from '../core/platforms.ts';
import { type Judge, needLine, type Resource, type Verdict } from '../core/policy.ts';
import { count } from '../core/text/format.ts';
import { type GuestResource, question, requestResource, type Scene } from './questions.ts';

export interface Explaining {
  readonly config: Config;
  readonly judge: Judge;
  /** Every role with itself and all it includes. */
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly commands: readonly Pick<Command, 'name' | 'action' | 'risk'>[];
  /** `ct destroy`. */
  readonly command: string;
  /** Milliseconds: policies may look at the clock. */
  readonly now: number;
  readonly imagined: Imagined;
}

/** Circumstances that are made up; the first cluster, no channel and no tags when nothing is said. */
export interface Imagined {
  /** A person of the config, with the roles it gives them for good; every role in turn without. */
  readonly person?: string | undefined;
  readonly tag?: readonly string[] | undefined;
  readonly pool?: string | undefined;
  readonly protected?: boolean | undefined;
  /** Whole numbers, as they were typed: cores, MiB and GiB. */
  readonly cores?: string | undefined;
  readonly memory?: string | undefined;
  readonly disk?: string | undefined;
  readonly channel?: string | undefined;
  readonly cluster?: string | undefined;
}

interface Somebody {
  readonly name: string;
  readonly id: string;
  readonly roles: readonly string[];
}

/** `bascule policy explain`: what policy would answer now, what would be missing, and which policies say so. */
export function explain({ config, judge, roles, commands, command, now, imagined }: Explaining): readonly string[] {
  const found = commands.find(({ name }) => name === command);
  if (!found) return refuse(`there is no command ${command}`.trim(), "for example: bascule policy explain 'ct stop'");
  const clusters = Object.keys(config.clusters);
  const cluster = imagined.cluster ?? clusters[0];
  const entry = cluster === undefined ? undefined : config.clusters[cluster];
  if (cluster === undefined || !entry)
    return refuse(
      `the config has no cluster ${cluster ?? ''}`.trim(),
      `its clusters: ${clusters.join(', ') || 'none'}`,
    );
  const guest = {
    ...anyGuest(cluster),
    tags: imagined.tag ?? [],
    pool: imagined.pool,
    protected: imagined.protected === true,
  };
  const sizes = sizesOf(imagined);
  const platform: Platform = configuredServices(config)[0] ?? 'web';
  const place = { platform, channel: imagined.channel ?? '' } as const;
  const scene = { place, now, zone: entry.zone, readonly: config.readonly || entry.readonly };
  const rows = whoAsks(config, roles, imagined.person).map((who) => {
    const verdict = verdictFor(judge, found, { ...scene, person: { ...who, accounts: {} } }, guest, sizes);
    return `  ${who.name}: ${inWords(verdict, who.name)}`;
  });
  return [`${found.name} (${found.risk}) in cluster ${cluster}${aboutWhat(found.risk, guest, sizes)}:`, ...rows];
}

function sizesOf({ cores, memory, disk }: Imagined): Sizes {
  const whole = (option: string, text: string | undefined) => {
    if (text === undefined) return undefined;
    return /^\d{1,9}$/.test(text)
      ? Number(text)
      : refuse(`--${option} ${text} is not a whole number`, 'give it without a unit');
  };
  return { cores: whole('cores', cores), memoryMiB: whole('memory', memory), diskGiB: whole('disk', disk) };
}

function whoAsks(config: Config, roles: Explaining['roles'], person: string | undefined): readonly Somebody[] {
  if (person === undefined)
    return [...roles].map(([role, all]) => ({ name: role, id: `somebody who is ${role}`, roles: all }));
  const held = rolesInConfig(config, roles, person);
  if (!held)
    return refuse(
      `the config has no person ${person}`,
      `its people: ${Object.keys(config.people).join(', ') || 'none'}`,
    );
  return [{ name: person, id: person, roles: held }];
}

/** What the config gives somebody for good, with all it includes; undefined for nobody of the config. */
export function rolesInConfig(
  config: Pick<Config, 'people' | 'everyone'>,
  roles: Explaining['roles'],
  person: string,
): readonly string[] | undefined {
  const entry = Object.hasOwn(config.people, person) ? config.people[person] : undefined;
  if (!entry) return undefined;
  const held = [...entry.roles, ...(config.everyone === 'viewer' ? ['viewer'] : [])];
  return [...new Set(held.flatMap((role) => [role, ...(roles.get(role) ?? [])]))];
}

type Asked = Pick<Command, 'name' | 'action' | 'risk'>;

/** Some guest without anything a policy might look at. */
export const anyGuest = (cluster: string): GuestResource => ({
  type: 'Guest',
  cluster,
  vmid: 100,
  name: '',
  node: '',
  tags: [],
  protected: false,
});

/** As the bot asks: early about the cluster, then, for a change, about the guest in its plan. */
export function verdictFor(
  judge: Judge,
  { name, action, risk }: Asked,
  scene: Scene,
  guest: GuestResource,
  sizes?: Sizes,
): Verdict {
  const { cluster } = guest;
  const ask = (resource: Resource, early: boolean) => judge.decide(question(scene, action, risk, resource, { early }));
  if (risk === 'control' && /^(alert|readonly)\./.test(action)) return ask({ type: 'Cluster', cluster }, false);
  if (risk === 'control')
    return ask(requestResource({ cluster, id: '', requester: 'another', command: name, action, risk }), false);
  const first = ask({ type: 'Cluster', cluster }, true);
  if (risk === 'read' || first.answer === 'denied') return first;
  return judge.decide(question(scene, action, risk, guest, { sizes }));
}

function aboutWhat(risk: string, guest: GuestResource, { cores, memoryMiB, diskGiB }: Sizes): string {
  if (risk === 'read') return '';
  if (risk === 'control') return ', for a request of somebody else';
  const words = [
    guest.tags.length > 0 ? `for a guest tagged ${guest.tags.join(' ')}` : 'for a guest without tags',
    guest.pool && `in the pool ${guest.pool}`,
    guest.protected && 'protected',
    cores && count(cores, 'core'),
    memoryMiB && `${memoryMiB} MiB of memory`,
    diskGiB && `${diskGiB} GiB of disk`,
  ];
  return `, ${words.filter(Boolean).join(', ')}`;
}

function inWords({ answer, needs, policies, why }: Verdict, called: string): string {
  const by = policies.length > 0 ? ` [${policies.join(', ')}]` : '';
  if (answer === 'allowed') return `yes${by}`;
  if (answer === 'denied') return `no: ${why}${by}`;
  return `needs ${needs.map((need) => needLine(need, called).replace(/^0 of /, '')).join('; ')}${by}`;
}

function refuse(why: string, next: string): never {
  return fail('bad-input', { what: 'Nothing was explained', why, next });
}
