import { defineCommand } from '../../src/core/command.ts';
import { planned } from '../../src/core/plan-title.ts';
import { sentence } from '../../src/core/text/format.ts';
import { request } from '../parts/options.ts';
import { requestFacts, stateText, stepRows } from '../parts/requests.ts';

export const runShow = defineCommand({
  name: 'run show',
  summary: 'What a run did, step by step, and what is still there',
  examples: ['run show id:2sjvpvxb'],
  options: { id: request },
  positional: ['id'],
  action: 'run.show',
  risk: 'read',
  needsCluster: false,
  async answer({ id }, { records, clock, zone, root }) {
    const found = await records.request(id);
    const run = await records.run(id);
    const upids = run.steps.flatMap((step) => (step.upid ? [step.upid] : []));
    const commands = run.left.filter((line) => line.startsWith('ssh '));
    const left = run.left.filter((line) => !line.startsWith('ssh '));
    const code = [commands, upids].filter((block) => block.length > 0).map((block) => block.join('\n'));
    const bad = run.state === 'failed' || run.state === 'in-doubt';
    return {
      title: `${sentence(stateText(run.state))}: ${planned(found.plan)}`,
      tone: bad
        ? 'bad'
        : run.state === 'done'
          ? 'good'
          : run.state === 'running' || run.state === 'undoing'
            ? 'busy'
            : 'plain',
      lines: [
        ...(run.steps.length === 0 ? ['No step was started.'] : []),
        ...left.map((line) => (line.startsWith('Next: ') ? line : `Still there: ${line}`)),
      ],
      facts: requestFacts(found, zone, clock.now()),
      ...(run.steps.length > 0
        ? { table: { columns: ['Step', 'State', 'Took', 'Message'], rows: stepRows(run) } }
        : {}),
      ...(code.length > 0 ? { code } : {}),
      footer: `${root}audit show ${found.id} shows all records of it`,
    };
  },
});
