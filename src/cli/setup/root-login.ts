import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { fail } from '../../core/failure.ts';

/** Runs a script as root on a node, with the `ssh` of the person at the terminal. The bot's key has no part in it. */

export interface AdminLogin {
  readonly user: string;
  readonly host: string;
  readonly port: number;
  /** The jump host is written as `ssh -J` takes it. */
  readonly via: string | undefined;
}

/** `ssh` ends with this code when the fault is its own and not that of the remote command. */
const EXIT_CODE_NO_LOGIN = 255;

export const USUAL_SSH_PORT = 22;

/** Writes a jump host as `ssh -J` takes it. */
export function jumpDestination({ user, host, port }: Omit<AdminLogin, 'via'>): string {
  return port === USUAL_SSH_PORT ? `${user}@${host}` : `${user}@${host}:${port}`;
}

/** The usual port is left out, so that the person's own `~/.ssh/config` can name another. */
export function rootLoginArguments({ user, host, port, via }: AdminLogin): readonly string[] {
  const words: string[] = [];
  if (port !== USUAL_SSH_PORT) words.push('-p', String(port));
  if (via !== undefined) words.push('-J', via);
  words.push('-l', user, '--', host.replace(/^\[|\]$/g, ''));
  // The script is on standard input, so sudo could not ask for a password there.
  if (user !== 'root') words.push('sudo', '-n');
  return [...words, 'sh'];
}

interface ShownOutput {
  readonly say: (line: string) => void;
  /** Only standard error is shown then. */
  readonly printsSecret?: boolean | undefined;
}

/** Shows each line behind the name of the node. Resolves with the standard output, or undefined if the script failed. */
export async function runScriptOnNode(
  node: string,
  login: AdminLogin,
  script: string,
  { say, printsSecret }: ShownOutput,
): Promise<string | undefined> {
  say(`${node}: logging in as ${login.user}@${login.host}`);
  if (printsSecret) say(`${node}: the script can take a minute. Its output is not shown, because it holds a secret.`);
  const printed: string[] = [];
  const code = await runScriptAsRoot(login, script, (line, isError) => {
    if (!isError) printed.push(line);
    if (isError || !printsSecret) say(`${node}: ${stripVTControlCharacters(line)}`);
  });
  if (code === EXIT_CODE_NO_LOGIN) say(`${node}: ssh failed. --login names another account, and --via a jump host`);
  return code === 0 ? printed.join('\n') : undefined;
}

/** Resolves with the exit code. `ssh` asks for passwords and new host keys at the terminal by itself. */
async function runScriptAsRoot(
  login: AdminLogin,
  script: string,
  onLine: (line: string, isError: boolean) => void,
): Promise<number> {
  const ssh = spawn('ssh', rootLoginArguments(login));
  for (const input of [ssh.stdout, ssh.stderr])
    createInterface({ input }).on('line', (line) => onLine(line, input === ssh.stderr));
  // A refused login closes the pipe early, and the exit code reports that.
  ssh.stdin.on('error', () => undefined);
  ssh.stdin.end(script);
  try {
    const [code] = await once(ssh, 'close');
    return code ?? EXIT_CODE_NO_LOGIN;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return fail('unavailable', {
      what: 'Nothing was changed',
      why: 'this machine has no ssh',
      next: 'add --script, and run what it prints as root on each node',
    });
  }
}
