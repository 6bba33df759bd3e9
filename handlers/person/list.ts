import type { Card } from '../../src/core/chat/card.ts';
import { defineCommand, type ReadContext } from '../../src/core/commands/command.ts';
import { parseStamp } from '../../src/core/plans/plan.ts';
import {
  GITHUB_LINK_RECORDS,
  type GithubLink,
  GRANT_RECORDS,
  type Grant,
  githubLinkSchema,
  grantSchema,
  readRecords,
} from '../../src/core/store/kept-records.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { fullDateText } from '../cards/full-date.ts';
import { isGrantActive, listGrantedPlaces } from '../ssh/github/key-changes.ts';

export const personList = defineCommand({
  name: 'person list',
  summary: 'Who is linked to which GitHub login, and which SSH grants they have',
  examples: ['person list'],
  options: {},
  action: 'person.list',
  risk: 'read',
  private: true,
  everyCluster: true,
  answer: (_options, context) => answer(context),
});

async function answer(context: ReadContext): Promise<Card> {
  const { kept, reader, people, may, clock } = context;
  const [links, listed, grants] = await Promise.all([
    readRecords(kept, GITHUB_LINK_RECORDS, githubLinkSchema),
    people(),
    readVisibleGrants(context),
  ]);
  const everybody = new Map(listed.map((person) => [person.id, person]));
  // People who are no longer listed may still have access.
  for (const { person, login } of grants)
    if (!everybody.has(person)) everybody.set(person, { id: person, name: person, github: login });
  const rows = [...everybody.values()]
    .filter(({ id, github }) => github !== undefined || grants.some(({ person }) => person === id))
    .map(({ id, name, github }) => {
      const link = links.find(({ person }) => person === id);
      const held = grants.filter(({ person }) => person === id);
      const isListed = listed.some((person) => person.id === id);
      const alias = link?.name ? ` as ${link.name}` : '';
      const cells = [
        // Only a key of the config is worth showing: the id of an account is a number.
        name === id || id.includes(':') ? name : `${name} (${id})`,
        `${github ?? '?'}${alias}`,
        linkSource(github, link, isListed),
      ];
      if (may('ssh.who'))
        cells.push(held.length === 0 ? 'none' : listGrantedPlaces(held), describeNextEnd(held, context));
      return cells;
    });
  if (rows.length === 0)
    return {
      title: 'Nobody is linked to a GitHub login',
      tone: 'plain',
      hints: [cardText`${commandText('person add')} links somebody`],
      private: true,
    };

  let title = countOf(rows.length, 'person').replace('persons', 'people');
  const columns = ['Person', 'GitHub', 'Linked in'];
  if (may('ssh.who')) {
    const active = grants.filter((grant) => isGrantActive(grant, clock.now())).length;
    title += `, ${active === 0 ? 'no SSH grants' : countOf(active, 'SSH grant')} on cluster ${reader.name}`;
    columns.push(`SSH grants on ${reader.name}`, 'Next end');
  }
  return {
    title,
    tone: rows.some(([, , source]) => source === NOT_LINKED) ? 'warning' : 'plain',
    table: { columns, rows },
    hints: [asCode('{root}ssh who vmid:…'), commandText('person add'), commandText('person remove')],
    private: true,
  };
}

const NOT_LINKED = 'NOT LINKED';

function linkSource(login: string | undefined, link: GithubLink | undefined, isListed: boolean): string {
  if (!login) return NOT_LINKED;
  if (link?.login.toLowerCase() === login.toLowerCase()) return 'chat';
  return isListed ? 'config' : NOT_LINKED;
}

/** Reads the active grants for containers that the asker may see. Somebody who may not use `ssh who` gets none. */
async function readVisibleGrants({ kept, reader, may, clock }: ReadContext): Promise<readonly Grant[]> {
  if (!may('ssh.who')) return [];
  const [grants, guests] = await Promise.all([readRecords(kept, GRANT_RECORDS, grantSchema), reader.guests()]);
  const visible = new Set(guests.map(({ vmid }) => vmid));
  return grants.filter(
    (grant) => grant.cluster === reader.name && visible.has(grant.vmid) && isGrantActive(grant, clock.now()),
  );
}

function describeNextEnd(grants: readonly Grant[], { zone }: ReadContext): string {
  if (grants.length === 0) return '';
  const ends = grants
    .map(({ until }) => until)
    .filter((until) => until !== undefined)
    .map((until) => parseStamp(until));
  if (ends.length === 0) return 'no end';
  return fullDateText(Math.min(...ends), zone);
}
