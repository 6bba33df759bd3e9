import { onTestFinished } from 'vitest';
import type { GithubUserSshKeys } from '../../../adapters/github/index.ts';
import { type GithubDesk, githubDesk } from '../../support/platforms/github-client.ts';

export async function startGithub(): Promise<GithubDesk> {
  const desk = await githubDesk();
  onTestFinished(() => desk.close());
  return desk;
}

export const prints = (found: GithubUserSshKeys) => found.keys.map((key) => key.fingerprint);
