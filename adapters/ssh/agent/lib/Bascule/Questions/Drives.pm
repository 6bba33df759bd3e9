package Bascule::Questions::Drives;

# The questions about drives: which of them sleep, and whether a pool still gets its writes out.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(absent);
use Bascule::Commands qw(command);
use Bascule::Node::Files qw(file_text folder_names);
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

$QUESTION{asleep} = { run => \&drives_asleep };
$QUESTION{txgs}   = { run => \&drives_txgs };

1;
