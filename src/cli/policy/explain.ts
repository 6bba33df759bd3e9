import { expandRoles } from '../../../policies/index.ts';
import { plainGuestResource, verdictForCommand } from '../../access/command-verdict.ts';
import { roleTable } from '../../access/people.ts';
import type { PolicyGuest } from '../../access/policy-questions.ts';
import { commandsForPolicies, loadJudge, withRolesUnderPolicies } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import type { Config } from '../../config/schema.ts';
import type { PlannedSizes } from '../../core/changes/change.ts';
import { configuredServices, type Platform } from '../../core/chat/platforms.ts';
import { systemClock } from '../../core/clock.ts';
import type { Command } from '../../core/commands/command.ts';
import { fail } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { describePolicyNeed, type PolicyJudge, type PolicyVerdict } from '../../core/people/policy.ts';
import { countOf } from '../../core/text/format.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';

/** Runs `bascule policy explain`. The command may be typed with quotes or without. */
export function explainPolicy(words: readonly string[], options: OptionValues): void {
  const config = withRolesUnderPolicies(readConfig(options.config, process.env, 'none'));
  const commands = commandsForPolicies(config);
  const parts = { config, judge: loadJudge(config), roles: expandRoles(roleTable(config)), commands };
  const command = words.join(' ');
  const lines = policyExplanationLines({ ...parts, command, now: systemClock.now(), imagined: options });
  print(lines.join('\n'));
}

export interface PolicyExplanationInput {
  readonly config: Config;
  readonly judge: PolicyJudge;
  /** Each role, with itself and all the roles that it includes. */
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly commands: readonly Pick<Command, 'name' | 'action' | 'risk'>[];
  /** The name of the command to explain, such as `ct destroy`. */
  readonly command: string;
  /** The time in epoch milliseconds, since policies may depend on the clock. */
  readonly now: number;
  readonly imagined: AssumedCircumstances;
}

/** The made-up circumstances to ask about. The defaults are the first cluster, no channel and no tags. */
export interface AssumedCircumstances {
  /** A person of the config, with the roles that the config gives them. Without one, each role is explained in turn. */
  readonly person?: string | undefined;
  readonly tag?: readonly string[] | undefined;
  readonly pool?: string | undefined;
  readonly protected?: boolean | undefined;
  /** The sizes are whole numbers as they were typed: cores, MiB of memory and GiB of disk. */
  readonly cores?: string | undefined;
  readonly memory?: string | undefined;
  readonly disk?: string | undefined;
  readonly channel?: string | undefined;
  readonly cluster?: string | undefined;
}

type Asker = Pick<Person, 'name' | 'id' | 'roles'>;

/** Writes the lines of `bascule policy explain`: what the policies would answer now, what is missing, and which say so. */
export function policyExplanationLines({
  config,
  judge,
  roles,
  commands,
  command,
  now,
  imagined,
}: PolicyExplanationInput): readonly string[] {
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
    ...plainGuestResource(cluster),
    tags: imagined.tag ?? [],
    pool: imagined.pool,
    protected: imagined.protected === true,
  };
  const sizes = sizesOf(imagined);
  const platform: Platform = configuredServices(config)[0] ?? 'web';
  const place = { platform, channel: imagined.channel ?? '' } as const;
  const scene = { place, now, zone: entry.zone, readonly: config.readonly || entry.readonly, maySilence: true };
  const rows = askersOf(config, roles, imagined.person).map((asker) => {
    const verdict = verdictForCommand(judge, found, { ...scene, person: { ...asker, accounts: {} } }, guest, sizes);
    return `  ${asker.name}: ${describeVerdict(verdict, asker.name)}`;
  });
  return [`${found.name} (${found.risk}) in cluster ${cluster}${describeSubject(found.risk, guest, sizes)}:`, ...rows];
}

function sizesOf({ cores, memory, disk }: AssumedCircumstances): PlannedSizes {
  const wholeNumber = (option: string, text: string | undefined) => {
    if (text === undefined) return undefined;
    if (/^\d{1,9}$/.test(text)) return Number(text);
    return refuse(`--${option} ${text} is not a whole number`, 'give it without a unit');
  };
  return {
    cores: wholeNumber('cores', cores),
    memoryMiB: wholeNumber('memory', memory),
    diskGiB: wholeNumber('disk', disk),
  };
}

function askersOf(
  config: Config,
  roles: PolicyExplanationInput['roles'],
  person: string | undefined,
): readonly Asker[] {
  if (person === undefined)
    return [...roles].map(([role, all]) => ({ name: role, id: `somebody who is ${role}`, roles: all }));
  const held = configuredRolesOfPerson(config, roles, person);
  if (!held)
    return refuse(
      `the config has no person ${person}`,
      `its people: ${Object.keys(config.people).join(', ') || 'none'}`,
    );
  return [{ name: person, id: person, roles: held }];
}

/** Lists the roles that the config gives somebody, with all that they include. It is undefined if they are not listed. */
export function configuredRolesOfPerson(
  config: Pick<Config, 'people' | 'everyone'>,
  roles: PolicyExplanationInput['roles'],
  person: string,
): readonly string[] | undefined {
  const entry = Object.hasOwn(config.people, person) ? config.people[person] : undefined;
  if (!entry) return undefined;
  const held = [...entry.roles];
  if (config.everyone === 'viewer') held.push('viewer');
  return [...new Set(held.flatMap((role) => [role, ...(roles.get(role) ?? [])]))];
}

function describeSubject(risk: string, guest: PolicyGuest, { cores, memoryMiB, diskGiB }: PlannedSizes): string {
  if (risk === 'read') return '';
  if (risk === 'control') return ', for a request of somebody else';
  const phrases: string[] = [];
  if (guest.tags.length > 0) phrases.push(`for a guest tagged ${guest.tags.join(' ')}`);
  else phrases.push('for a guest without tags');
  if (guest.pool) phrases.push(`in the pool ${guest.pool}`);
  if (guest.protected) phrases.push('protected');
  if (cores) phrases.push(countOf(cores, 'core'));
  if (memoryMiB) phrases.push(`${memoryMiB} MiB of memory`);
  if (diskGiB) phrases.push(`${diskGiB} GiB of disk`);
  return `, ${phrases.join(', ')}`;
}

function describeVerdict({ answer, needs, policies, why }: PolicyVerdict, askerName: string): string {
  const by = policies.length > 0 ? ` [${policies.join(', ')}]` : '';
  if (answer === 'allowed') return `yes${by}`;
  if (answer === 'denied') return `no: ${why}${by}`;
  return `needs ${needs.map((need) => describePolicyNeed(need, askerName).replace(/^0 of /, '')).join('; ')}${by}${why && `. ${why}`}`;
}

function refuse(why: string, next: string): never {
  return fail('bad-input', { what: 'Nothing was explained', why, next });
}
