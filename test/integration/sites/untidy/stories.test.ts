import { expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import { STORIES } from './stories.ts';

// biome-ignore format: this is a table
const NOT_IN_THE_TABLE = {
  'every-node.slow.test.ts plays them': ['node drain', 'node reboot', 'node return', 'node shutdown', 'node update'],
  'they need an outage, and are tested with those': ['ct recover', 'vm recover', 'replication abort', 'replication keep'],
  'they make a new guest': ['ct create', 'vm create'],
  'they change a job, and no guest': ['backup remove', 'backup retention', 'backup schedule'],
  'they change Ceph': ['ceph noout', 'ceph unset'],
  'they change only records of the bot': ['alert silence', 'alert unsilence', 'factor reset', 'person add', 'person readmit', 'ssh keep'],
  'it does in guests what ssh revoke does': ['person remove'],
};

test('every command that changes something is asked of the untidy guests, or listed with a reason', () => {
  const asked = Object.values(STORIES)
    .flat()
    .flatMap(({ command }) => ['ct', 'vm'].map((noun) => command.replace('guest', noun)));
  const known = new Set([...asked, ...Object.values(NOT_IN_THE_TABLE).flat()]);
  const changing = commands.filter((command) => 'plan' in command).map(({ name }) => name);
  expect(changing.sort(), 'add a step to stories.ts').toEqual([...known].sort());
});
