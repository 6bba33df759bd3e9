import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { RequestRecord, StepRecord, Vote } from '../../../../src/core/plans/request.ts';
import { cardTextAsString, withRoot } from '../../../../src/core/text/card-text.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

/** Alice asks for a new container. `reads` draws the card of that request in any state. */

const FROM = Date.parse('2026-12-22T20:02:00+01:00');
export const plan = await planOf('ct create', { hostname: 'newbie', node: 'ovh1' }, fourNodes());
const request: RequestRecord = {
  id: 'k3f2bqsj',
  state: 'waiting',
  cluster: 'off',
  command: 'ct create',
  action: 'ct.create',
  risk: 'routine',
  options: { hostname: 'newbie' },
  requester: 'alice',
  actor: { platform: 'slack', id: 'U000ALICE', name: 'alice' },
  place: { platform: 'slack', channel: 'C000OPS' },
  plan,
  fingerprint: 'f1',
  votes: [],
  createdAt: FROM,
  expiresAt: FROM + 3_600_000,
  left: [],
  note: '',
};
export const approved = { person: 'oscar', kind: 'approve', fingerprint: 'f1' } as Vote;
export const stepOfCreate = (name: string, state: StepRecord['state'], note = ''): StepRecord => ({
  name,
  says: { create: 'Creating CT 100', start: 'Starting CT 100' }[name] ?? name,
  state,
  note,
  sent: 1,
  startedAt: 0,
  endedAt: state === 'intent' ? undefined : 72_000,
});

/** Title, lines, progress, code and buttons; details and footer are folded or small. */
export function reads(more: Partial<RequestRecord>, scenario: Partial<RequestCardContext> = {}): readonly string[] {
  const card = requestCard(
    { ...request, ...more },
    {
      command: commandNamed('ct create') as ChangeCommand,
      requester: 'alice',
      nameOf: (id) => id.charAt(0).toUpperCase() + id.slice(1),
      approvers: () => 'Oscar or Nina',
      zone: 'Europe/Paris',
      now: FROM,
      root: '/pve ',
      verdict: { needs: [], why: '' },
      steps: [],
      ...scenario,
    },
  );
  const { actions = [], code = [], lines = [], progress, title } = card;
  const bar = progress ? [`${progress.done}/${progress.total} ${progress.says}`] : [];
  const shown = actions.filter(({ isInDetails }) => !isInDetails);
  const buttons = shown.length > 0 ? [shown.map(({ label }) => `[${label}]`).join(' ')] : [];
  return [title, ...lines.map(cardTextAsString), ...bar, ...code, ...buttons].map((line) => withRoot(line, '/pve '));
}
