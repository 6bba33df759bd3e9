package Bascule::Questions::Drives;

# The questions about drives: which of them sleep, whether a pool still gets its writes out, and whether
# workers of pvedaemon wait for one.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(absent);
use Bascule::Commands qw(command);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Node::Processes qw(processes);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw(%PROGRAM $QUESTION_WAIT);

$PROGRAM{smartctl} = '/usr/sbin/smartctl';

# With these options smartctl leaves a disk in standby alone, and exits with 3.
sub drives_is_asleep {
    my ($dev) = @_;
    my $said = command('smartctl', ['-n', 'standby,3', '-i', "/dev/$dev"], { wait => $QUESTION_WAIT / 4 });
    return !$said->{late} && ($said->{code} // 0) == 3;
}

sub drives_asleep {
    absent('smartctl is not installed') if !-x $PROGRAM{smartctl};
    my @disks    = map  { /\A(sd[a-z]+)\z/x } folder_names('/sys/block');
    my @rotating = grep { (file_text("/sys/block/$_/queue/rotational") // '') eq "1\n" } @disks;
    return { asleep => [map { "/dev/$_" } grep { drives_is_asleep($_) } @rotating] };
}

# A row of txgs begins with the number of a transaction group, its birth, and its state: S while it is written out.
sub drives_txgs {
    my $kstat = '/proc/spl/kstat/zfs';
    my @pools;
    for my $name (map { /\A([A-Za-z][\w.: -]*)\z/ax } folder_names($kstat)) {
        my ($health)  = (file_text("$kstat/$name/state") // '') =~ /\A([A-Z]+)$/x or next;
        my ($syncing) = (file_text("$kstat/$name/txgs")  // '') =~ /^([0-9]{1,15})[ ]+[0-9]+[ ]+S[ ]/mx;
        push @pools, { name => $name, health => $health, defined $syncing ? (syncing => $syncing + 0) : () };
    }
    return @pools ? { pools => \@pools } : absent('there is no ZFS pool');
}

# A worker waits if it sleeps in the kernel for a disk, or has a child that is no task. The kernel cuts names short.
sub drives_waiting_workers {
    my @all     = processes();
    my @workers = grep { $_->{name} =~ /\Apvedaemon[ ]worke/x } @all;
    absent('pvedaemon does not run') if !@workers;
    my %has_program = map { $_->{parent} => 1 } grep { $_->{state} ne 'Z' && $_->{name} !~ /\Atask[ ]/x } @all;
    return map { $_->{pid} } grep { $_->{state} eq 'D' || $has_program{ $_->{pid} } } @workers;
}

# A worker that is only busy has moved on a second later.
sub drives_workers {
    my %waited = map { $_ => 1 } drives_waiting_workers();
    return { held => 0 } if !%waited;
    sleep 1;
    return { held => scalar grep { $waited{$_} } drives_waiting_workers() };
}

$QUESTION{workers} = { run => \&drives_workers };

$QUESTION{asleep} = { run => \&drives_asleep };
$QUESTION{txgs}   = { run => \&drives_txgs };

1;
