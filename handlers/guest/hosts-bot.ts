export { hostsBot, isSameHost } from '../../src/core/site/hosts-bot.ts';
