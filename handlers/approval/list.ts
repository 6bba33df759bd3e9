import type { CardText, Tone } from '../../src/core/chat/card.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import { OPEN_REQUEST_STATES, type RequestRecord, type RequestState } from '../../src/core/plans/request.ts';
import { formatSetTime } from '../../src/core/plans/set-time.ts';
import type { FoundRows } from '../../src/core/store/store.ts';
import { asCode, cardEndTime, cardText, cardTimeNear } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { requestStateText } from '../cards/requests.ts';
import { choiceOption, defineOption, optional, wholeNumberBetween } from '../options/index.ts';

/** Small, because each line has a link, and Discord cuts a card at 4,096 characters. */
const PAGE_SIZE = 15;
const URGENT_FIRST: readonly RequestState[] = ['in-doubt', 'waiting', 'undoing', 'running', 'approved'];

export const approvalList = defineCommand({
  name: 'approval list',
  summary: 'Requests that wait for approval, or still run',
  examples: ['approval list', 'approval list state:all'],
  options: {
    state: optional(
      choiceOption(['open', 'waiting', 'all'], {
        summary: 'open (default), waiting, or all of the latest',
        example: 'state:waiting',
      }),
    ),
    page: optional(
      defineOption({ summary: 'Which page', example: 'page:2', ...wholeNumberBetween('a page number', 1, 999) }),
    ),
  },
  action: 'approval.list',
  risk: 'read',
  needsCluster: false,
  async answer({ state = 'open', page = 1 }, { records, clock, people, root, zone }) {
    const end = page * PAGE_SIZE;
    const open = await records.requests({ states: state === 'waiting' ? ['waiting'] : OPEN_REQUEST_STATES });
    const limit = open.length + end + 1;
    const latest: FoundRows<RequestRecord> = state === 'all' ? await records.requests({ limit }) : [];
    const requests = [...mostUrgentFirst(open), ...latest.filter(({ id }) => !open.some((other) => other.id === id))];
    const shown = requests.slice(end - PAGE_SIZE, end);
    const older = latest.isCut
      ? [cardText`Older requests were not searched: ${asCode(`${root}audit show until:…`)}`]
      : [];
    const [first] = shown;
    if (!first && (page > 1 || latest.isCut)) return { title: 'No more requests found', tone: 'plain', lines: older };
    if (!first) return { title: 'No pending requests', tone: 'good' };
    const names = new Map((await people()).map(({ id, name }) => [id, name]));
    const waiting = requests.filter((request) => request.state === 'waiting').length;
    const atLeast = latest.isCut || latest.length === limit ? 'At least ' : '';
    const ofThem = waiting === requests.length ? '' : `, ${waiting}`;
    let hint = cardText`${asCode(`${root}approval show ${first.id}`)} shows the plan${waiting > 0 ? '; to approve it, use the buttons on its card' : ''}`;
    if (requests.length > end)
      hint = cardText`${hint}. The list goes on: ${asCode(`${root}approval list state:${state} page:${page + 1}`)}`;
    const lines = shown.map((one) => requestLine(one, names.get(one.requester) ?? one.requester, clock.now(), zone));
    return {
      title: `${atLeast}${countOf(requests.length, 'request')}${ofThem} waiting for approval${page > 1 ? `, page ${page}` : ''}`,
      tone: toneOf(requests),
      lines: [...lines, ...older],
      hints: [hint],
    };
  },
});

/** In each state, what expires or starts soonest comes first. The next to start is always on the first page. */
function mostUrgentFirst(open: readonly RequestRecord[]): readonly RequestRecord[] {
  const due = ({ state, expiresAt, plan }: RequestRecord) =>
    state === 'waiting' ? expiresAt : (plan.at?.epochMs ?? 0);
  const rank = ({ state }: RequestRecord) => URGENT_FIRST.indexOf(state);
  const sorted = open.toReversed().sort((a, b) => rank(a) - rank(b) || due(a) - due(b));
  const next = sorted.findIndex(({ state }) => state === 'approved');
  if (next >= PAGE_SIZE) sorted.splice(PAGE_SIZE - 1, 0, ...sorted.splice(next, 1));
  return sorted;
}

function toneOf(requests: readonly RequestRecord[]): Tone {
  if (requests.some(({ state }) => state === 'in-doubt')) return 'bad';
  if (requests.some(({ state }) => state === 'waiting')) return 'warning';
  return 'plain';
}

/** The title is a link to the card of the request, where the buttons are. */
function requestLine(
  { createdAt, expiresAt, id, plan, left, state }: RequestRecord,
  name: string,
  now: number,
  zone: string,
): CardText {
  const link = { says: plan.title, to: { request: id } };
  const setFor = plan.at ? `set for ${formatSetTime(plan.at)}, ` : '';
  const asked = cardText`${setFor}asked by ${name} ${cardTimeNear(createdAt, now, zone)}`;
  if (state === 'waiting') return cardText`${link}: ${asked}, open until ${cardEndTime(expiresAt, now, zone)} · ${id}`;
  return cardText`${link}: ${requestStateText({ state, left })}, ${asked} · ${id}`;
}
