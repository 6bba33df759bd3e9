package Bascule::Guests::Quota;

# ct.quota: less disk for a container on ZFS, which no API call gives.

use strict;
use warnings;
use utf8;

use POSIX ();

use Bascule::Answers qw(bad_input false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_mac a_text a_vmid is_number);
use Bascule::Guests::Config qw(guest_config);
use Bascule::Guests::Running qw(must_have_mac);
use Bascule::Registry qw(%VERB);
use Bascule::Storage::Config qw(disk_settings parsed_volume);
use Bascule::Storage::Volumes qw(require_volume);

my $MIB = 1_048_576;

sub a_disk {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A(rootfs|mp[0-9]{1,3})\z/x, 'a disk of a container (rootfs, mp0)');
}

sub a_mib {
    my ($name, $value) = @_;
    bad_input("$name is not a number") if !defined $value || ref $value || !is_number($value);
    return $1 + 0 if $value =~ /\A([1-9][0-9]{0,8})\z/x;
    return bad_input("$name is not a size in MiB");
}

# Returns the config, the ZFS volume of this disk, and its quota in bytes (0 means none).
sub quota_of {
    my ($args, $what) = @_;
    my $config = guest_config($args->{vmid});
    must_have_mac($args->{vmid}, $config, $args->{mac}) if defined $args->{mac};
    my $wanted = parsed_volume(disk_settings($config->{now}{ $args->{disk} })->{volume});
    my $found  = $wanted && $wanted->{owner} == $args->{vmid} && require_volume($what, $args->{vmid}, $wanted);
    fault('not-found', $what, "its $args->{disk} is no ZFS volume of its own", "check pct config $args->{vmid}") if !$found;
    my $get = command('zfs', ['get', '-Hp', '-o', 'value', 'refquota', $found->{dataset}]);
    my $quota = ok($get) && $get->{out} =~ /\A([0-9]{1,19})\s*\z/x ? $1 + 0 : fault('unavailable', $what, 'zfs said: ' . failure_reason($get), 'check zpool status');
    return ($config, $found, $quota);
}

sub ct_quota_probe {
    my ($args) = @_;
    my (undef, undef, $quota) = quota_of($args, "the size of $args->{disk} is unknown");
    my $evidence = "$args->{disk} has " . POSIX::floor($quota / $MIB) . ' MiB';
    return { state => $quota == $args->{mib} * $MIB ? 'already' : 'absent', evidence => $evidence };
}

# The quota only goes down, and leaves room to write: a tenth of what is used, and at least 256 MiB.
sub ct_quota {
    my ($args) = @_;
    my ($vmid, $disk, $mib) = @{$args}{qw(vmid disk mib)};
    my $what = "$disk of CT $vmid was not made smaller";
    my ($config, $volume, $quota) = quota_of($args, $what);
    my %answer = (vmid => $vmid, disk => $disk, mib => $mib);
    return { %answer, changed => false() } if $quota == $mib * $MIB;
    fault('conflict', $what, 'it is locked (' . one_line($config->{now}{lock}) . ')', 'wait until the lock is gone') if $config->{now}{lock};
    fault('conflict', $what, 'it has ' . POSIX::floor($quota / $MIB) . ' MiB, which is smaller already', 'nothing to do') if $quota && $quota < $mib * $MIB;
    my $used = POSIX::ceil($volume->{refer} / $MIB);
    my $tenth = POSIX::ceil($used / 10);
    my $least = $used + ($tenth > 256 ? $tenth : 256);
    fault('refused', $what, "it uses $used MiB, so it needs at least $least MiB", "ask for $least MiB or more, or delete files in it first") if $mib < $least;
    my @set = ('set', 'refquota=' . $mib * $MIB, $volume->{dataset});
    my $result = $DRY_RUN ? record_dry_run('zfs', \@set) : command('zfs', \@set);
    fault($result->{late} ? 'in-doubt' : 'refused', $what, 'zfs said: ' . failure_reason($result), "on the node: zfs get refquota $volume->{dataset}") if !ok($result);
    my @rescan = ('rescan', '--vmid', $vmid);
    my $noted = $DRY_RUN ? record_dry_run('pct', \@rescan) : command('pct', \@rescan, { wait => 60 });
    fault('in-doubt', "$disk of CT $vmid is smaller, but its configuration has the old size", 'pct said: ' . failure_reason($noted), "on the node: pct rescan --vmid $vmid") if !ok($noted);
    return { %answer, changed => true() };
}

$VERB{'ct.quota'} = {
    args => { vmid => [\&a_vmid, 1], disk => [\&a_disk, 1], mib => [\&a_mib, 1], mac => [\&a_mac, 0] },
    changes => 'vmid', run => \&ct_quota, probe => \&ct_quota_probe,
};

1;
