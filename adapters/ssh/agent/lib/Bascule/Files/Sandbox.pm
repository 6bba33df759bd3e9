package Bascule::Files::Sandbox;

# Running a command in the sandbox, between two folders.

use strict;
use warnings;
use utf8;

use Bascule::Commands qw(command);
use Bascule::Exporter qw(import);
use Bascule::Files::Mounts qw(inheritable_fd);
use Bascule::Files::Owners qw(id_map);
use Bascule::Settings qw(%PROGRAM);

our @EXPORT_OK = qw($COPY_WAIT run_between);

our $SANDBOX = <<'END_OF_SANDBOX';
#include sandbox.pl
END_OF_SANDBOX

our $COPY_WAIT = 1800;

$PROGRAM{unshare} = '/usr/bin/unshare';

# The sides are the {mount, folder} of /src and /dst. The config gives the id map.
sub run_between {
    my ($config, $sides, $argv, $opt) = @_;
    my @handles = map { inheritable_fd($_->{mount}) . ':' . inheritable_fd($_->{folder}) } @{$sides};
    my @maps = map { my $which = $_; map { ('-m', "$which:" . join ':', @{$_}) } id_map($config, $which) } qw(u g);
    my ($program, @arguments) = @{$argv};
    my @room = ('/usr/bin/perl', '-e', $SANDBOX);
    return command('unshare', [
        '--mount', '--propagation', 'slave', @room, 'outer', @handles,
        $PROGRAM{'lxc-usernsexec'}, @maps, '--',
        $PROGRAM{unshare}, '--mount', '--net', '--ipc', '--pid', '--uts', '--fork', '--kill-child', '--mount-proc=/proc', @room, 'inner',
        "/usr/bin/$program", @arguments,
    ], $opt);
}

1;
