import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { commandReadingBotFile, howToCall, howToPrintScript, howToStart } from '../../../src/cli/how-to-call.ts';
import { read } from '../../integration/manual/pages.ts';

test('under compose.yaml the bot prints the commands of the Docker page', () => {
  const env = { container: 'docker', ...parse(read('compose.yaml')).services.bascule.environment };
  expect(howToCall('doctor', env)).toBe('bascule doctor');
  expect(howToPrintScript('node update --script', env)).toBe('bascule node update --script');
  expect(commandReadingBotFile('/data/bascule-node.sh', 'ssh pve1 sh', env)).toBe('ssh pve1 sh < data/bascule-node.sh');
  expect(read('docs/docker.md')).toContain(`\n${howToStart(env)}\n`);
});

test('under docker run it keeps the named volume, and asks for no terminal where a script is piped', () => {
  const env = { container: 'docker' };
  expect(howToCall('init', env)).toBe('docker run -it --rm -v bascule:/data bascule init');
  expect(howToPrintScript('node update --script', env)).toBe(
    'docker run --rm -v bascule:/data bascule node update --script',
  );
});
