import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

export interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The program must not pass this variable on to what it starts. */
export const callerEnvironment = () => ({ ...process.env, SECRET_OF_THE_CALLER: 'hunter2' });

type Perl = (line: string) => Promise<string>;

const idle: Perl[] = [];

/**
 * Makes one call of today's program, which `program` must hold. The call has a process of its own, forked from a Perl
 * that has compiled the program already: compiling is most of a call. Calls at the same time each take their own Perl.
 */
export async function callInFork(program: string, settings: object, request: string | Uint8Array): Promise<Ran> {
  const perl = idle.pop() ?? startPerl(program);
  const parts = [JSON.stringify(settings), request].map((part) => Buffer.from(part).toString('base64'));
  const [code, ...texts] = (await perl(parts.join(' '))).split(' ');
  idle.push(perl);
  const [stdout = '', stderr = ''] = texts.map((text) => Buffer.from(text, 'base64').toString());
  return { code: Number(code), stdout, stderr };
}

/** It ends when its input does, and keeps this process alive only during a call. */
function startPerl(program: string): Perl {
  const scripts = ['forked-calls.pl', 'harness.pl'].map((name) => join(import.meta.dirname, name));
  const child = spawn('/usr/bin/perl', ['-T', ...scripts, program], { env: callerEnvironment() });
  for (const pipe of child.stdio) (pipe as Socket).unref();
  let complaints = '';
  const complain = (text: unknown) => {
    complaints += String(text);
  };
  child.stderr.on('data', complain);
  child.stdin.on('error', complain);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return async (line) => {
    child.ref();
    child.stdin.write(`${line}\n`);
    const { value } = await lines.next();
    child.unref();
    if (!value || complaints) throw new Error(`forked-calls.pl failed: ${complaints}`);
    return value;
  };
}
