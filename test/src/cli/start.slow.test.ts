import { expect, test } from 'vitest';
import { healthAddresses } from '../../../src/cli/start.ts';

test('--health holds beside health: of the config, and no port is opened twice', () => {
  const health = { host: '0.0.0.0', port: 9100 };
  expect(healthAddresses({ health }, 8080)).toEqual([health, { host: '127.0.0.1', port: 8080 }]);
  expect(healthAddresses({ health }, 9100)).toEqual([health]);
  expect(healthAddresses({}, undefined)).toEqual([]);
});
