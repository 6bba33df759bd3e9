import { expect, test } from 'vitest';
import { brokenDownloadError, filePathIn } from '../../../../src/core/backups/archive-source.ts';
import { plainFailure } from '../../../../src/core/failure.ts';
import { refused } from '../../../support/commands/outcomes.ts';

test('a path is found among other arguments, as text or as bytes', () => {
  expect(filePathIn({ vmid: 103, path: '/etc' })).toEqual({ path: '/etc' });
  expect(filePathIn({ vmid: 103, pathBase64: 'L/8=' })).toEqual({ pathBase64: 'L/8=' });
});

test('a download that breaks off keeps its cause, and suggests a verification', () => {
  const cause = new Error('socket closed');
  const error = brokenDownloadError(cause);
  expect(plainFailure(error.failure)).toMatchObject(refused('unavailable', 'socket closed', 'verify'));
  expect(error.cause).toBe(cause);
});
