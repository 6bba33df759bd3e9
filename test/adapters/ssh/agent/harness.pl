#!/usr/bin/perl -T
# Loads the real bascule-node as a library and points it at a test's own files: the only way to do so, since the
# program itself reads no environment and takes no arguments. Usage: harness.pl PROGRAM SETTINGS [many]
# `many`: one base64 request per line in, "EXIT ANSWER" per line out.
use strict;
use warnings;
use JSON::PP     ();
use MIME::Base64 ();

my ($program, $settings, $mode) = map { /\A(.*)\z/s ? $1 : '' } @ARGV;
@ARGV = ();
require $program;

my $set = JSON::PP->new->utf8->decode($settings);
{
    no warnings 'once';
    my %scalar = (
        self => \$main::SELF, config => \$main::CONFIG, guests => \$main::GUESTS, nodes => \$main::NODES,
        members => \$main::MEMBERS, corosync => \$main::COROSYNC, vmPids => \$main::VM_PIDS, tasks => \$main::TASKS, state => \$main::STATE,
        locks => \$main::LOCKS, jumpKeys => \$main::JUMP_KEYS, botKeys => \$main::BOT_KEYS, sudoers => \$main::SUDOERS,
        sshdConfig => \$main::SSHD_CONFIG, passwd => \$main::PASSWD, shadow => \$main::SHADOW, wait => \$main::COMMAND_WAIT,
        output => \$main::COMMAND_OUTPUT, requestWait => \$main::REQUEST_WAIT, readyWait => \$main::READY_WAIT, reloadWait => \$main::RELOAD_WAIT,
        node => \$main::NODE, haQueue => \$main::HA_QUEUE, haFolder => \$main::HA_FOLDER, haStatus => \$main::HA_STATUS, firewalls => \$main::FIREWALLS,
        machine => \$main::ROOT, weighEntries => \$main::WEIGH_ENTRIES, questionWait => \$main::QUESTION_WAIT, orphanWait => \$main::ORPHAN_WAIT, configsBytes => \$main::CONFIGS_BYTES,
    );
    for my $name (keys %scalar) {
        ${ $scalar{$name} } = $set->{$name} =~ /\A(.*)\z/s ? $1 : '' if defined $set->{$name};
    }
    $main::OWNER = $>;
    # Only root can give a file away.
    if ($> != 0) {
        no warnings 'redefine';
        *main::root_uid_on_node = sub { return $> };
    }
    stand_in_for_mounts();
    # Programs that a test does not name are looked for there, never on this machine.
    if (my ($tools) = ($set->{tools} // '') =~ /\A(.+)\z/s) {
        $main::PROGRAM{$_} = "$tools/$_" for keys %main::PROGRAM;
    }
    for my $name (keys %{ $set->{programs} || {} }) {
        $main::PROGRAM{$name} = $set->{programs}{$name} =~ /\A(.*)\z/s ? $1 : '';
    }
    $main::LOG = sub {
        return if !defined $set->{log};
        my ($path) = $set->{log} =~ /\A(.*)\z/s;
        open my $log, '>>', $path or die "log: $!";
        print {$log} "$_[0]\n";
        close $log or die "log: $!";
    };
}

# Mounts need a root that may do everything. The system tests try the real ones.
sub stand_in_for_mounts {
    no warnings qw(once redefine);
    my ($without_atime, $open_entry) = (\&main::without_atime, \&main::open_entry);
    *main::without_atime = sub { return $without_atime->(@_) // $_[0] };
    *main::is_zfs_mount = sub { return 0 };
    # A volume on a device is the container's folder here, and has room.
    *main::running_mount = sub { return (root => ($main::GUESTS =~ s{[^/]+\z}{root}r) . $_[0]{point}) };
    *main::bytes_free_at = sub { return 2**33 };
    # The sandbox is a plain command here, with the real folders for /src and /dst.
    *main::run_in_sandbox = sub {
        my ($place, $source, $target, $argv, $opt) = @_;
        my $folder = sub { join '/', $place->{root} =~ s{/\z}{}r, $_[0] eq 'live' ? () : main::snapshot_folder($_[0]), $place->{below} || () };
        my %real = (src => $folder->($source), dst => $folder->($target));
        local $main::PROGRAM{env} = '/usr/bin/env';
        my @path = map { "PATH=$_:/usr/bin" } ($set->{tools} // '') =~ /\A(.+)\z/s;
        return main::command('env', [@path, map { s{\A/(src|dst)(?=/|\z)}{$real{$1}}r } @{$argv}], $opt);
    };
    # On ZFS a file has the same inode in all its snapshots. Here they are copies, and a test asks for that by a file.
    return if !-e ($set->{stableInodes} // '');
    *main::open_entry = sub {
        my $seen = $open_entry->(@_);
        $seen->{stat}[1] = unpack 'N', Digest::SHA::sha256($_[2]) if $seen->{stat} && $main::CALL{verb} eq 'file.versions';
        return $seen;
    };
    return;
}

return 1 if caller;
exit main::main() if ($mode // '') ne 'many';

%ENV = (PATH => '/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL => 'C');
$| = 1;
while (my $line = <STDIN>) {
    # The harness's decoding must not clean what a real request would bring in tainted.
    my $text = MIME::Base64::decode_base64($line) . substr $line, 0, 0;
    my ($code, $answer) = main::answer($text);
    print "$code ", main::encode($answer);
}
