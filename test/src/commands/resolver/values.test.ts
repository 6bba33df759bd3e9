import { expect, test } from 'vitest';
import { resolved } from '../../../support/commands/resolve-line.ts';

/** The guest wiki has 1 GiB of memory and two cores. An empty value is asked for in a form. */
test.each([
  ['set memory of wiki to 512M', 'memory:512M'],
  ['increase memory of wiki to 8G', 'memory:8G'],
  ['increase memory of wiki to 512M', 'memory:""'],
  ['reduce memory of wiki to 512M', 'memory:512M'],
  ['reduce memory of wiki to 8G', 'memory:""'],
  ['increase wiki memory 2G', 'memory:""'],
  ['increase wiki memory:2G', 'memory:2G'],
  ['increase memory of wiki by 2G', 'memory:3072'],
  ['reduce memory of wiki by 256M', 'memory:768'],
  ['reduce memory of wiki by 2G', 'memory:""'],
  ['add memory to wiki to 8G', 'memory:8G'],
  ['give wiki 2G more memory and 1 core less', 'memory:""'],
  ['grow the disk of wiki by 5G', 'disk:+5G'],
  ['shrink the disk of wiki by 5G', 'disk:""'],
])('“%s” means %s', (line, option) => {
  expect(resolved(line).split(' ')).toContain(option);
});
