import type { Text, Tone } from '../../src/core/card.ts';
import { defineCommand } from '../../src/core/command.ts';
import type { RequestRecord } from '../../src/core/request.ts';
import { count } from '../../src/core/text/format.ts';
import { endMoment, momentNear, said } from '../../src/core/text/said.ts';
import { oneOf, optional } from '../parts/options.ts';
import { OPEN, stateText } from '../parts/requests.ts';

const MAX_LISTED = 50;
const STATE_FILTERS = { open: { states: OPEN }, waiting: { states: ['waiting'] }, all: {} } as const;

export const approvalList = defineCommand({
  name: 'approval list',
  summary: 'Requests that wait for approval, or still run',
  examples: ['approval list', 'approval list state:all'],
  options: {
    state: optional(
      oneOf(['open', 'waiting', 'all'], {
        summary: 'open (default), waiting, or all of the latest',
        example: 'state:waiting',
      }),
    ),
  },
  action: 'approval.list',
  risk: 'read',
  needsCluster: false,
  async answer({ state = 'open' }, { records, clock, people, root, zone }) {
    const requests = await records.requests({ ...STATE_FILTERS[state], limit: MAX_LISTED });
    const [first] = requests;
    if (!first) return { title: 'No pending requests', tone: 'good' };
    const names = new Map((await people()).map(({ id, name }) => [id, name]));
    const waiting = requests.filter((request) => request.state === 'waiting').length;
    const ofThem = waiting === requests.length ? '' : `, ${waiting}`;
    return {
      title: `${count(requests.length, 'request')}${ofThem} waiting for approval`,
      tone: toneOf(requests),
      lines: requests.map((request) =>
        requestLine(request, names.get(request.requester) ?? request.requester, clock.now(), zone),
      ),
      footer: `${root}approval show ${first.id} shows the plan; to approve it, use the buttons on its card`,
    };
  },
});

function toneOf(requests: readonly RequestRecord[]): Tone {
  if (requests.some(({ state }) => state === 'in-doubt')) return 'bad';
  if (requests.some(({ state }) => state === 'waiting')) return 'warning';
  return 'plain';
}

/** The title is a link to the card of the request, where the buttons are. */
function requestLine(
  { createdAt, expiresAt, id, plan, state }: RequestRecord,
  name: string,
  now: number,
  zone: string,
): Text {
  const link = { says: plan.title, to: { request: id } };
  const asked = said`asked by ${name} ${momentNear(createdAt, now, zone)}`;
  if (state === 'waiting') return said`${link}: ${asked}, open until ${endMoment(expiresAt, now, zone)} · ${id}`;
  return said`${link}: ${stateText(state)}, ${asked} · ${id}`;
}
