import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { TOTP } from 'otpauth';
import { expect, test } from 'vitest';
import { openFirstInit } from './first-init.ts';

test('init shows a QR code for the admin’s second factor, wants a right code, and no file shows the secret', async () => {
  const { folder, allowsChanges } = await openFirstInit();
  const person = await allowsChanges();
  await person.answers('Set up a second factor for alice now?', '');
  await person.answers('Code that the app shows now', 'abc');
  await person.sees('Wrong code.');
  expect(person.said(), 'the QR code').toMatch(/[▀▄█]{5}/);
  const secret = /(?:[A-Z2-7]{4} ){7}[A-Z2-7]{4}/.exec(person.said())![0].replaceAll(' ', '');
  await person.answers('Code that the app shows now', new TOTP({ secret }).generate());
  await person.sees('Done: alice has a second factor.');
  expect(await person.ended).toBe(0);
  expect(person.said()).not.toContain('nobody who may use the emergency override');
  for (const file of readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile()))
    expect(readFileSync(join(file.parentPath, file.name), 'latin1')).not.toContain(secret);
});
