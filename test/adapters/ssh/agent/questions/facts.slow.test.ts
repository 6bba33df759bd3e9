import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openTestNode } from '../test-node.ts';

/** The real program with two questions more: one answers, one waits at a pipe that nobody writes, as at dead storage. */
function nodeThatHangs() {
  const node = openTestNode({ questionWait: 2 });
  const pipe = join(node.folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const questions = `
    use Bascule::Registry qw(%QUESTION);
    $QUESTION{quick} = { run => sub { [1] } };
    $QUESTION{stuck} = { run => sub {
      alarm 60;
      open my $count, '>>', '${node.folder}/begun'; syswrite $count, 'x';
      open my $pipe, '<', '${pipe}'; unlink '${pipe}'; [2] } };`;
  node.write(
    'bascule-node',
    node.read('bascule-node').replace('exit main(', (end) => `${questions}\n${end}`),
  );
  const ask = async () => (await node.ask('system.facts', { ask: { quick: {}, stuck: {} } })).answer.result.answers;
  return { node, ask, mend: () => writeFile(pipe, '') };
}

test('a question that hangs holds up no other, is not begun a second time, and answers again when it is mended', async () => {
  const { node, ask, mend } = nodeThatHangs();
  for (const _ of [1, 2])
    expect(await ask()).toMatchObject({ quick: { state: 'ok', facts: [1] }, stuck: { state: 'hangs' } });
  expect(node.read('begun')).toBe('x');
  await mend();
  expect((await ask()).stuck).toEqual({ state: 'ok', facts: [2] });
});

test.for([
  [{ reboot: {} }, 'there is no question reboot'],
  [{ quick: { path: '/etc/shadow' } }, 'quick has no field named path'],
  [['quick'], 'ask is not an object'],
])('%j is refused', async ([ask, why]) => {
  const { answer } = await nodeThatHangs().node.ask('system.facts', { ask });
  expect(answer.error).toMatchObject({ kind: 'bad-input', why });
});
