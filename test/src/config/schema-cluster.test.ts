import { describe, expect, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';

describe('the config', () => {
  const read = (alerts: unknown) =>
    configSchema.parse({ clusters: { off: { urls: ['https://a:8006'], token: 't', alerts } } }).clusters['off']!.alerts;

  test('keeps the simple list, and takes rules', () => {
    expect(read([{ slack: 'C1' }])[0]).toMatchObject({ slack: 'C1', severity: 'warning', kinds: [], digest: true });
    const quiet = { from: '22:00', to: '07:00', breakThrough: true };
    expect(
      read([
        {
          discord: '1',
          severity: 'critical',
          kinds: ['backup-*'],
          tags: ['prod'],
          mentions: ['role:123456789012345678'],
          quiet,
        },
      ])[0],
    ).toMatchObject({ quiet });
  });

  test.each([
    ['a time that is none', { quiet: { from: '24:00', to: '07:00' } }, 'must be a time of day such as 22:00'],
    [
      'quiet hours without length',
      { quiet: { from: '07:00', to: '07:00' } },
      'must not begin and end at the same time',
    ],
    ['a mention that is a name', { mentions: ['@oncall'] }, 'must be a platform id'],
    ['a kind that cannot be', { kinds: ['*backup'] }, 'must be a kind such as backup-failed, or backup-*'],
    ['a severity that is none', { severity: 'fatal' }, 'Invalid'],
  ])('refuses %s', (_name, rule, says) => {
    expect(() => read([{ slack: 'C1', ...rule }])).toThrow(says);
  });
});
