import { expect, test } from 'vitest';
import { ctCreate } from '../../../../handlers/ct/create.ts';
import { DAY, toMs } from '../../../../src/core/basics/time-units.ts';
import type { ChatPlace } from '../../../../src/core/chat/chat.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { escalatedCardKey, mirroredCardKey, requestCardKey } from '../../../../src/messages/keys.ts';
import { recallDenial } from '../../../../src/requests/cards/earlier-denial.ts';
import { START } from '../../runs/scripted.ts';
import { guest, PLACE, PLAN, sample, vote } from '../samples.ts';

const OPTIONS = { vmid: '103', vlan: '10', memory: '4G', person: 'me' };
const asked = (options = {}, plan: Partial<Plan> = {}) =>
  sample({ options: { ...OPTIONS, ...options } }, { guests: [guest(103)], intent: { person: 'alice' }, ...plan });
const deniedBy = (person: string, request = asked()): RequestRecord => ({
  ...request,
  ...{ id: 'r0', state: 'denied', votes: [vote(person, 'deny', { reason: 'take 20' })] },
});
const newGuest = (vmid: number) =>
  asked(
    { vmid: undefined },
    { guests: [guest(vmid, { isNew: true })], target: { ...PLAN.target, id: `${vmid}`, vmid } },
  );

type Where = { key?: string; stood?: object; place?: Partial<ChatPlace> };

async function recalled(request: RequestRecord, denied: RequestRecord[], where: Where = {}): Promise<string> {
  const { key = requestCardKey('r0'), stood, place } = where;
  const store = {
    requests: async ({ requester, endedSince = 0 }: { requester?: string; endedSince?: number }) =>
      denied.filter((one) => one.requester === (requester ?? one.requester) && (one.endedAt ?? START) >= endedSince),
    message: async (one: string) => (one === key ? { posted: { ...PLACE, message: '1', ...stood } } : undefined),
  };
  const scene = { command: ctCreate as unknown as ChangeCommand, nameOf: (id: string) => id, now: START, zone: 'UTC' };
  const denialAt = await recallDenial(request, scene, store as never);
  return cardTextAsString((await denialAt?.({ ...PLACE, ...place })) ?? '');
}

const SAME = /^nina denied this before .*take 20/;
const SIMILAR = /^nina denied a similar request .*take 20/;
const ELSEWHERE = /^A request like this was denied elsewhere \([^)]*\): \S*approval show r0$/;
const NOTHING = /^$/;

test.each<[string, RequestRecord, RegExp, RequestRecord[]?]>([
  ['a plain repeat', asked(), SAME],
  ['a repeat with a reason and the cluster', asked({ reason: 'please', cluster: 'off' }), SAME],
  ['a repeat in other spellings', asked({ vmid: 'web', memory: '4096', person: '@alice' }), SAME],
  ['a repeat whose title is worded anew', asked({}, { title: 'Boot CT 103' }), SAME],
  ['a corrected value', asked({ vlan: '20' }), SIMILAR],
  ['one more option', asked({ cores: '2' }), SIMILAR],
  ['one more guest', asked({}, { guests: [guest(103), guest(104)] }), SIMILAR],
  ['another guest', asked({}, { target: { ...PLAN.target, id: '104' } }), NOTHING],
  ['another command', asked({}, { command: 'ct stop' }), NOTHING],
  ['a request that has been decided', { ...asked(), state: 'approved' }, NOTHING],
  ['a new guest that gets another number now', newGuest(106), SAME, [deniedBy('nina', newGuest(105))]],
  ['a repeat after a week', { ...asked(), createdAt: START + toMs(7 * DAY) }, SAME],
  ['a later repeat', { ...asked(), createdAt: START + toMs(7 * DAY) + 1 }, NOTHING],
  ['a colleague’s request', { ...asked(), requester: 'oscar' }, NOTHING],
  ['what she denied herself', asked(), NOTHING, [deniedBy('alice')]],
  ['a repeat after a similar one', asked(), SAME, [deniedBy('oscar', asked({ vlan: '30' })), deniedBy('nina')]],
])('what is recalled for %s', async (_, request, said, denied = [deniedBy('nina')]) => {
  expect(await recalled(request, denied)).toMatch(said);
});

test.each<[string, Where, RegExp]>([
  ['is repeated in a thread of its channel', { place: { thread: 't1' } }, SAME],
  ['is repeated in its own thread', { stood: { thread: 't1' }, place: { thread: 't1' } }, SAME],
  ['is repeated where a copy of the card stood', { key: mirroredCardKey('r0', PLACE) }, SAME],
  ['is repeated where the card was escalated', { key: escalatedCardKey('r0', PLACE) }, SAME],
  ['does not leave its thread for the channel', { stood: { thread: 't1' } }, ELSEWHERE],
  ['does not reach another thread', { stood: { thread: 't1' }, place: { thread: 't2' } }, ELSEWHERE],
  ['does not reach another channel', { place: { channel: 'C000DEV' } }, ELSEWHERE],
  ['is not shown where the card never arrived', { stood: { message: '' } }, ELSEWHERE],
])('the reason of a denial %s', async (_, where, said) => {
  expect(await recalled(asked(), [deniedBy('nina')], where)).toMatch(said);
});
