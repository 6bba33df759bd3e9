import { migrateCommand } from '../guest/migration/command.ts';

export const ctMigrate = migrateCommand('lxc');
