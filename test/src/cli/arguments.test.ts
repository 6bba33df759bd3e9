import { expect, test } from 'vitest';
import { readArguments } from '../../../src/cli/arguments.ts';
import { failureNow } from '../../support/fakes/failures.ts';
import { typed } from './command-line.ts';

const refused = (...line: string[]) => {
  const { why, next } = failureNow(() => readArguments(line));
  return `${why}\n${next}`;
};

test('a question of init that takes yes or no can be answered with no', () => {
  expect(typed('init', '--wake', '--no-wake', '--no-changes')).toMatchObject({
    options: { wake: false, changes: false },
  });
  expect(refused('doctor', '--no-wake')).toContain('it belongs to bascule init');
  expect(refused('init', '--no-chat')).toContain('there is no option --no-chat');
});

// Every verb with every option that the first release knew, as people have them in units and scripts.
test.each([
  ['demo --port 8080 --pve 8.4'],
  ['start --config c.yaml --health 8080'],
  ['--config c.yaml start'],
  ['setup slack --config c.yaml'],
  ['setup discord --config c.yaml'],
  ['setup pve --config c.yaml --cluster home --pve 8.4 --for snapshot --for ct'],
  ['setup node --config c.yaml --cluster home --script --public-key k.pub --vmids 100-199,205 --from 192.0.2.1'],
  ['setup node --ansible roles/bascule'],
  ['enrol alice --config c.yaml'],
  ['enrol alice --remove'],
  ['enrol --list'],
  ['doctor --config c.yaml'],
  ['policy check --config c.yaml'],
  ['policy test a.test.yaml b.test.yaml --config c.yaml'],
  ['policy explain ct destroy --person alice --tag prod --tag db --channel C1 --cluster home'],
  ['backup b.gz --config c.yaml'],
  ['restore b.gz --config c.yaml'],
  ['audit verify --file f --anchor a --head 1:ab --head 2:cd --config=c.yaml'],
  ['audit export --since 7d --until 2026-12-01 --person alice --action ct.destroy --vmid 110 --file f'],
  ['audit rotate --config c.yaml'],
  ['replay a.json - --json'],
  ['config schema'],
  ['config show --config c.yaml'],
])('bascule %s is taken', (line) => {
  expect(typed(...line.split(' '))).toMatchObject({ options: expect.anything() });
});

test('a verb gets its words, and its options with their values', () => {
  expect(typed('policy', 'explain', 'ct', 'stop', '--tag', 'prod', '--tag=db')).toEqual({
    words: ['ct', 'stop'],
    options: { config: 'bascule.yaml', tag: ['prod', 'db'] },
  });
  expect(typed('replay', '-', '--json')).toEqual({ words: ['-'], options: { config: 'bascule.yaml', json: true } });
});

test('of an option given twice the last one counts', () => {
  expect(typed('start', '--config', 'a.yaml', '--config', 'b.yaml')).toMatchObject({ options: { config: 'b.yaml' } });
});

test('an option of another verb is refused by name, with the verb that takes it', () => {
  expect(refused('config', 'schema', '--vmids', '100')).toBe(
    'bascule config schema has no option --vmids; it belongs to bascule setup node\nbascule config schema',
  );
  expect(refused('start', '--json')).toContain('it belongs to bascule replay\nbascule start --help');
});

test.each([
  ['start --confg x', 'there is no option --confg, did you mean --config?\nadd --help'],
  ['start -x', 'there is no option -x\n'],
  ['start --config', '--config has no value\nbascule start --config FILE'],
  ['start --config --health 80', '--config has no value'],
  ['start --config=', '--config has no value'],
  ['replay a --json=yes', '--json takes no value\nwrite only --json'],
  ['start bascule.yaml', 'bascule start does not take "bascule.yaml"\nbascule start --config bascule.yaml'],
  ['backup a b', 'bascule backup does not take "b"'],
  ['check', 'there is no command "bascule check", did you mean bascule policy check?\nbascule --help'],
  ['docter', 'did you mean bascule doctor?'],
  ['strat', 'did you mean bascule start?'],
  ['setup check', 'there is no command "bascule setup check"\nbascule setup slack, or'],
  ['enroll alice', 'did you mean bascule enrol?'],
  ['polcy check', 'did you mean bascule policy check?'],
  ['setup nod', 'did you mean bascule setup node?'],
  ['verfy', 'did you mean bascule audit verify?'],
  ['policy', 'bascule policy needs one more word\nbascule policy check, or bascule policy test, or'],
  ['frobnicate', 'there is no command "bascule frobnicate"\nbascule --help lists all commands'],
  ['constructor', 'there is no command "bascule constructor"'],
  ['start --constructor x', 'there is no option --constructor'],
  ['help docter', 'did you mean bascule doctor?'],
])('bascule %s gets the right line', (line, says) => {
  expect(refused(...line.split(' '))).toContain(says);
});
