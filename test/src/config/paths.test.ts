import { expect, test } from 'vitest';
import { cluster, parse, text } from './sample-configs.ts';

test('paths are relative to the file', () => {
  const config = parse(text(...cluster, '    ca: pve-root-ca.pem', 'policy: {directory: policies}'));
  expect(config.clusters['home']?.ca).toBe('/etc/bascule/pve-root-ca.pem');
  expect(config.policy.directory).toBe('/etc/bascule/policies');
  expect(parse(text(...cluster, 'store: {file: /var/x}')).store).toEqual({ file: '/var/x' });
});
