import { isRecord } from '../core/basics/json.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { Platform } from '../core/chat/chat.ts';
import type { FindPerson } from '../core/commands/command.ts';
import { unlessFailed } from '../core/failure.ts';
import { personOfPlan } from '../core/plans/people-of-plan.ts';
import type { Json } from '../core/plans/plan.ts';
import { OPEN_REQUEST_STATES, type RequestRecord } from '../core/plans/request.ts';
import type { KeptRecord, KeptRecords, RequestedAccess } from '../core/store/kept-records.ts';
import {
  GITHUB_LINK_RECORDS,
  githubLinkSchema,
  IGNORED_KEY_CHANGE_RECORDS,
  readRecords,
} from '../core/store/kept-records.ts';
import type { Store } from '../core/store/store.ts';
import type { FoundPerson, People } from './people.ts';
import type { PolicyScene } from './policy-questions.ts';

/** The keys of these kinds of records are the ids of people. */
const BY_PERSON: ReadonlySet<string> = new Set([GITHUB_LINK_RECORDS, IGNORED_KEY_CHANGE_RECORDS]);

/** Reads the bot's records with each person under the id that they have now. The keys stay as they were written. */
export function recordsWithCurrentIds(
  store: Pick<Store, 'keptRecords' | 'keptRecord' | 'recordHistory' | 'requests' | 'auditOf'>,
  people: Pick<People, 'currentId'>,
): KeptRecords {
  const withCurrentIds = (entry: KeptRecord): KeptRecord => ({ ...entry, value: updatePersonIds(entry.value, people) });
  const entries = async (kind: string) => (await store.keptRecords(kind)).map(withCurrentIds);
  return {
    entries,
    history: async (kind) => (await store.recordHistory(kind)).map(withCurrentIds),
    /** Finds the open requests that would give access: grants, extensions, new guests with keys, and links to GitHub. */
    async requested() {
      const found: RequestedAccess[] = [];
      // A plan with a call that this version does not know cannot run.
      for (const request of await store.requests({ states: OPEN_REQUEST_STATES }))
        for (const change of (await unlessFailed(async () => changesOfPlan(request.plan))) ?? []) {
          if (!('givenTo' in change) || change.givenTo === undefined) continue;
          const { cluster = request.cluster, vmid } = change.kind === 'access' ? change : {};
          found.push({ request, person: people.currentId(change.givenTo), cluster, vmid });
        }
      return found;
    },
    async removalsOf(person) {
      const commands = ['ssh revoke', 'person remove'];
      return (await store.requests({ states: OPEN_REQUEST_STATES, commands })).filter(
        ({ actor, plan }) => actor.platform !== 'bot' && people.currentId(personOfPlan(plan) ?? '') === person,
      );
    },
    commandOf: async (run) => (await store.auditOf(run)).find(({ kind }) => kind === 'request')?.body['command'],
    async requesterOf(run) {
      const asked = (await store.auditOf(run)).find(({ kind }) => kind === 'request');
      return asked && people.currentId(asked.who);
    },
    async entry(kind, key) {
      const found = await store.keptRecord(kind, key);
      if (found) return withCurrentIds(found);
      if (!BY_PERSON.has(kind)) return undefined;
      // The record may have been written under an earlier id of that person.
      return (await entries(kind)).find(({ value }) => personIn(value) === key);
    },
  };
}

const personIn = (value: Json): Json | undefined => (isRecord(value) ? value['person'] : undefined);

/** Most records name a person themselves. One that is pending holds a grant, which names the person. */
function updatePersonIds(value: Json, people: Pick<People, 'currentId'>): Json {
  if (!isRecord(value)) return value;
  const { person, grant } = value;
  const updated = { ...value };
  if (typeof person === 'string') updated['person'] = people.currentId(person);
  if (isRecord(grant)) updated['grant'] = updatePersonIds(grant, people);
  return updated;
}

/**
 * Finds a person in the config or behind a mention. `me` is the asker, unless the config has somebody of that name. A
 * GitHub login that the config lacks comes from the stored links.
 */
export function personFinder(people: People, kept: KeptRecords, platform: Platform, askerId: string): FindPerson {
  return async (text) => {
    const found = findNamed(text, people, platform, askerId);
    if (!found) return undefined;
    await people.learnName(found.id);
    return withGithubLogin({ ...found, name: people.nameOf(found.id) }, kept);
  };
}

function findNamed(text: string, people: People, platform: Platform, askerId: string): FoundPerson | undefined {
  const found = people.find(text, platform);
  return !found && /^@?(me|myself)$/i.test(text.trim()) ? people.find(askerId, platform) : found;
}

/** Whether `person:` is anything but the one who asks. A list or an unknown name counts as somebody else. */
export function namesOthers(options: RequestRecord['options'], { person, place }: PolicyScene, people: People) {
  const named = options['person'];
  return named !== undefined && findNamed(named, people, place.platform, person.id)?.id !== person.id;
}

async function withGithubLogin(found: FoundPerson, kept: KeptRecords): ReturnType<FindPerson> {
  const links = await readRecords(kept, GITHUB_LINK_RECORDS, githubLinkSchema);
  const link = links.find(({ person }) => person === found.id);
  const github = found.github ?? link?.login;
  if (!github) return found;
  // A login in the config wins, and the name that is stored with another login does not belong to it.
  const isLinkedLogin = link?.login.toLowerCase() === github.toLowerCase();
  if (isLinkedLogin && link?.name) return { ...found, github, alias: link.name };
  return { ...found, github };
}

/** Lists everybody who is in the config or linked to a GitHub login. */
export async function listKnownPeople(people: People, kept: KeptRecords): Promise<readonly FoundPerson[]> {
  const links = await readRecords(kept, GITHUB_LINK_RECORDS, githubLinkSchema);
  const listed = people.listed.map((found) => {
    const github = found.github ?? links.find(({ person }) => person === found.id)?.login;
    return github ? { ...found, github } : found;
  });
  const listedIds = new Set(listed.map(({ id }) => id));
  const others = links.filter(({ person }) => !listedIds.has(person));
  return [
    ...listed,
    ...others.map(({ person, login }) => ({ id: person, name: people.nameOf(person), github: login })),
  ];
}
