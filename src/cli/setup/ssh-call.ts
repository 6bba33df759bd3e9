import { type SpawnOptionsWithoutStdio, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';
import { fail } from '../../core/failure.ts';

/**
 * One call of the admin's `ssh` that runs a script. The sudo password and the script share its standard input, so each
 * is sent only when the other side asks for it. `ssh` asks for its own passwords and new host keys at the terminal.
 */
export interface SshCall {
  /** The arguments of `ssh` up to the host. */
  readonly destination: readonly string[];
  readonly script: string;
  /** `terminal` is for a sudo with `requiretty`. */
  readonly sudo: 'none' | 'plain' | 'terminal';
  readonly spawnOptions: SpawnOptionsWithoutStdio;
  /** Resolves undefined to give up. Without this function, sudo may not ask. */
  readonly askPassword: (() => Promise<string | undefined>) | undefined;
  readonly onLine: (line: string, isError: boolean) => void;
}

export interface SshOutcome {
  readonly code: number;
  /** The shell there has shown that it runs, so the call must not be repeated. */
  readonly hasBegun: boolean;
}

/** `ssh` ends with this code when the fault is its own and not that of the remote command. */
export const EXIT_CODE_NO_LOGIN = 255;

type Marks = Readonly<Record<'prompt' | 'ready' | 'errors', string>>;

const needsHandshake = ({ sudo, askPassword }: SshCall): boolean =>
  sudo === 'terminal' || (sudo === 'plain' && askPassword !== undefined);

function sshArguments(call: SshCall, marks: Marks): readonly string[] {
  const { destination, sudo, script, askPassword } = call;
  if (!needsHandshake(call)) return [...destination, ...(sudo === 'none' ? [] : ['sudo', '-n']), 'sh'];
  // All input before the mark is dropped, so that a password which sudo has left unread never runs as a command.
  const begin = `PATH=$PATH:/usr/sbin:/sbin; echo ${marks.ready}; until [ "\${line-}" = ${marks.ready} ]; do read -r line || exit 1; done`;
  const asking = askPassword ? ['-S', '-p', marks.prompt] : ['-n'];
  const asRoot = (rest: string) => quoteArgs(['env', 'LC_ALL=C', 'sudo', ...asking, 'sh', '-c', `${begin}; ${rest}`]);
  if (sudo === 'plain') return [...destination, asRoot('exec sh')];
  // A terminal has no end of input and only one output, so the script is counted and its errors come last.
  const run = `exec 3>&1; errors=$(head -c ${Buffer.byteLength(script)} | sh 2>&1 >&3); code=$?; echo ${marks.errors}; echo "$errors"; exit $code`;
  return ['-tt', '-e', 'none', '-o', 'LogLevel=error', ...destination, `stty raw -echo -iexten && ${asRoot(run)}`];
}

export async function callSsh(call: SshCall): Promise<SshOutcome> {
  const id = randomUUID();
  const marks = { prompt: `password-${id}`, ready: `ready-${id}`, errors: `errors-${id}` };
  const ssh = spawn('ssh', sshArguments(call, marks), call.spawnOptions);
  // A refused login closes the pipe early, and the exit code reports that.
  ssh.stdin.on('error', () => undefined);
  let phase: 'login' | 'script' | 'errors' = needsHandshake(call) ? 'login' : 'script';
  let hasBegun = false;
  if (phase === 'script') ssh.stdin.end(call.script);

  async function follow(stream: Readable): Promise<void> {
    for await (const line of readLines(stream, marks.prompt)) {
      if (phase === 'login' && line.endsWith(marks.prompt)) {
        const password = await call.askPassword?.();
        if (password === undefined) ssh.kill();
        else if (phase === 'login') ssh.stdin.write(`${password}\n`);
      } else if (phase === 'login' && line.endsWith(marks.ready)) {
        phase = 'script';
        hasBegun = true;
        ssh.stdin.end(`\n${marks.ready}\n${call.script}`);
      } else {
        const isError = stream === ssh.stderr || phase !== 'script';
        const text = line.replace(marks.errors, '');
        if (text !== line) phase = 'errors';
        if (text === '') continue;
        hasBegun ||= !isError;
        call.onLine(text, isError);
      }
    }
  }

  try {
    const [[code]] = await Promise.all([once(ssh, 'close'), follow(ssh.stdout), follow(ssh.stderr)]);
    // A forced command may end well without ever starting our shell.
    const isGivenUp = ssh.killed || (code === 0 && phase === 'login');
    return { code: isGivenUp ? 1 : (code ?? EXIT_CODE_NO_LOGIN), hasBegun };
  } catch (error) {
    if (ssh.pid !== undefined) ssh.kill();
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return fail('unavailable', {
      what: 'Nothing was changed',
      why: 'this machine has no ssh',
      next: 'install it, or add --script and run what it prints as root on each node',
    });
  }
}

/** The prompt of sudo has no line end, and counts as one. */
async function* readLines(stream: Readable, prompt: string): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of stream.setEncoding('utf8')) {
    const lines = `${rest}${String(chunk)}`.replaceAll(prompt, `${prompt}\n`).split(/\r*\n/);
    rest = lines.pop() ?? '';
    yield* lines;
  }
  yield rest;
}
