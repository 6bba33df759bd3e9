package Bascule::Guests::Aside;

# guest.lost, guest.adopt and guest.return. With `aside`, a guest's config is kept under another name, which frees its
# number for a restore, and is later swapped back. Without it, Recover.pm does the work.
# A request names a config only by its digest. So the caller can move what root wrote, and nothing else.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Errno ();
use Fcntl qw(O_CREAT O_EXCL O_WRONLY);
use List::Util qw(first max);

use Bascule::Answers qw(bad_input false fault flag one_line true);
use Bascule::Commands qw($DRY_RUN record_dry_run);
use Bascule::Config::Limits qw(must_be_open_container);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_node a_text);
use Bascule::Guests::Recover qw(
    %GUEST config_of guest_adopt guest_adopt_probe guest_lost guest_return guest_return_probe is_member membership
    move_config must_be_away must_be_idle must_be_quorate must_be_silent must_be_stopped reported_config settings_in
    volumes_in
);
use Bascule::Guests::Stuck qw(must_rest_in_ha);
use Bascule::Guests::Unlock qw(read_pve_file);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($NODE $NODES);

our @EXPORT_OK = qw(a_digest kept_file kept_files);

our $FIREWALLS = '/etc/pve/firewall';

# A restore in the place of a guest needs these settings too. None holds a secret.
my $ALSO_TOLD = qr/\A(?:startup|protection|template|unprivileged|(?:unused|ipconfig)[0-9]{1,3})\z/x;

sub a_digest {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A([0-9a-f]{40})\z/x, 'the digest of a config');
}

sub digest_of {
    my ($path) = @_;
    return -f $path ? Digest::SHA::sha1_hex(read_pve_file($path)) : '';
}

# Lists the numbers in the names of a config's kept files and of their firewall files, the highest first.
sub kept_numbers {
    my ($config) = @_;
    my %number = map { /[.]kept-([1-9][0-9]{0,10})(?:[.]fw)?\z/x ? ($1 => 1) : () } glob "$config.kept-*";
    my @numbers = sort { $b <=> $a } keys %number;
    return @numbers;
}

# Lists the kept files of a config, the newest first.
sub kept_files {
    my ($config) = @_;
    return grep { -f } map { "$config.kept-$_" } kept_numbers($config);
}

sub kept_file {
    my ($config, $digest) = @_;
    return first { digest_of($_) eq $digest } kept_files($config);
}

# Returns false if the file exists.
sub create_file {
    my ($what, $path, $text) = @_;
    my $next = 'check that this node has quorum: pvecm status';
    my $file;
    if (!sysopen $file, $path, O_WRONLY | O_CREAT | O_EXCL, oct 640) {
        return 0 if $!{EEXIST};
        fault('refused', $what, "$path cannot be written: $!", $next);
    }
    my $is_written = print {$file} $text;
    fault('refused', $what, "$path cannot be written: $!", $next) if !close $file || !$is_written;
    return 1;
}

# A rename overwrites without a word, and the cluster file system has no hard links. So whoever creates the copy of the
# firewall file owns that number. The copy is empty for a guest without one. $place names it after another node's config.
sub keep_config {
    my ($what, $vmid, $config, $place) = @_;
    $place //= $config;
    my $kept = "$place.kept-" . (1 + max(0, kept_numbers($place)));
    if (!$DRY_RUN && !create_file($what, "$kept.fw", read_pve_file("$FIREWALLS/$vmid.fw"))) {
        fault('conflict', $what, "there is a $kept.fw already", 'try again');
    }
    move_config($what, $config, $kept);
    return $kept;
}

# A restore replaces the firewall file with that of the backup, and a container's failed restore deletes it.
sub put_firewall_back {
    my ($what, $vmid, $kept) = @_;
    return if !-f "$kept.fw";
    my $path = "$FIREWALLS/$vmid.fw";
    my $rules = read_pve_file("$kept.fw");
    return if read_pve_file($path) eq $rules;
    my $next = 'check that this node has quorum: pvecm status';
    if ($rules eq '') {
        return unlink($path) || fault('refused', $what, "$path cannot be removed: $!", $next);
    }
    my $new = "$path.new-$$";
    fault('conflict', $what, "there is a $new already", 'try again') if !create_file($what, $new, $rules);
    return rename($new, $path) || fault('refused', $what, "$path cannot be written: $!", $next);
}

# The caller can fill a disk while the guest is an unprivileged one. A privileged config must not get to start from it.
sub must_be_open_config {
    my ($args, $path, $limits) = @_;
    return if $args->{type} ne 'lxc';
    my ($now) = split /^\[/mx, read_pve_file($path), 2;
    my @idmap = ($now // '') =~ /^lxc[.]idmap\s*[:=]\s*(.*?)\s*$/gmx;
    return must_be_open_container($args->{vmid}, $limits, { now => settings_in($path, $args->{vmid}), idmap => \@idmap });
}

sub lost_with_kept {
    my ($args) = @_;
    my ($vmid, $from) = @{$args}{qw(vmid from)};
    my $members = membership();
    my $path = config_of($from, $args->{type}, $vmid);
    my $told = sub { return (digest => digest_of($_[0]), reported_config($_[0], $vmid, $ALSO_TOLD)) };
    return {
        vmid => $vmid, from => $from, here => $members->{here}, quorate => flag($members->{quorate}), member => flag(is_member($members, $from)),
        -f $path ? $told->($path) : (config => {}),
        kept => [map { +{ file => s{.*/}{}rx, $told->($_) } } kept_files($path)],
    };
}

sub must_be_at_rest {
    my ($what, $vmid, $type) = @_;
    # A plan rehearses this before its first steps have stopped the guest.
    return if $DRY_RUN;
    must_rest_in_ha($what, ($type eq 'lxc' ? 'ct' : 'vm') . ":$vmid");
    # A restore that still runs has a blank config, and no lock.
    must_be_idle($what, $vmid);
    return must_be_stopped($what, $vmid, $type, 'shut it down first');
}

sub must_be_lost {
    my ($what, $members, $vmid, $node, $now) = @_;
    must_be_silent($what, $members, $vmid, $node, $now);
    # The pings took seconds. By now the node may be back, and start the guest itself.
    return must_be_away($what, membership(), $node);
}

# A node gives up a guest of its own only while nothing can start it. If HA has brought the config from a node that has
# failed, the guest must not run there either.
sub must_give_up_own {
    my ($what, $args, $members, $now) = @_;
    my ($vmid, $keeper) = @{$args}{qw(vmid keepOn)};
    fault('conflict', $what, 'it is locked (' . one_line($now->{lock}) . ')', 'unlock it first') if $now->{lock};
    must_be_lost($what, $members, $vmid, $keeper, $now) if defined $keeper && !is_member($members, $keeper);
    return must_be_at_rest($what, $vmid, $args->{type});
}

# Returns the path after which the kept config is named.
sub place_to_keep {
    my ($args) = @_;
    return config_of($args->{keepOn} // $args->{from}, $args->{type}, $args->{vmid});
}

# Returns the kept file, if the config is set aside already. On this node, the restored guest may have taken its place.
sub already_kept {
    my ($args, $is_own) = @_;
    my $config = config_of($args->{from}, $args->{type}, $args->{vmid});
    my $is_still_there = $is_own ? digest_of($config) eq $args->{aside} : -f $config;
    return $is_still_there ? undef : kept_file(place_to_keep($args), $args->{aside});
}

sub set_aside {
    my ($args, $limits) = @_;
    my ($vmid, $from) = @{$args}{qw(vmid from)};
    my $what = "the config of guest $vmid was not set aside";
    my $members = membership();
    must_be_quorate($what, $members);
    my $config = config_of($from, $args->{type}, $vmid);
    my $is_own = $from eq $members->{here};
    my $keeper = $args->{keepOn} // $from;
    bad_input('keepOn is only for a guest of this node') if $keeper ne $from && !$is_own;
    my $kept = already_kept($args, $is_own);
    my $unchanged = { vmid => $vmid, node => $keeper, changed => false() };
    # A dry run still listens for the node and the guest: it is the last check before the restored guest starts.
    return $unchanged if $kept && !$DRY_RUN;
    must_be_away($what, $members, $from) if !$is_own;
    my $now = settings_in($kept // $config, $vmid);
    must_be_open_config($args, $kept // $config, $limits);
    if ($is_own) { must_give_up_own($what, $args, $members, $now) }
    else         { must_be_lost($what, $members, $vmid, $from, $now) }
    return $unchanged if $kept;
    fault('changed', $what, 'it has changed since it was read', 'ask again') if digest_of($config) ne $args->{aside};
    keep_config($what, $vmid, $config, place_to_keep($args));
    return { vmid => $vmid, node => $keeper, changed => true() };
}

sub set_aside_probe {
    my ($args) = @_;
    my ($vmid, $from) = @{$args}{qw(vmid from)};
    return { state => 'already', evidence => "the config of $vmid is set aside" } if already_kept($args, $from eq $NODE);
    return { state => 'absent', evidence => "$vmid still belongs to $from" } if -f config_of($from, $args->{type}, $vmid);
    return { state => 'unknown', evidence => "$from has no such config of $vmid, not even a kept one" };
}

sub macs_in {
    my ($now) = @_;
    return map { uc($now->{$_}) =~ /=([0-9A-F]{2}(?::[0-9A-F]{2}){5})\b/x } grep { /\Anet[0-9]+\z/x } keys %{$now};
}

# A restore that failed leaves a config without disks and network, and one that was killed leaves its lock.
sub is_same_guest {
    my ($now, $old) = @_;
    my %mac = map { $_ => 1 } macs_in($now);
    return 1 if ($now->{lock} // '') eq 'create' || (!%mac && !volumes_in($now));
    return scalar grep { $mac{$_} } macs_in($old) if %mac || macs_in($old);
    return ($now->{hostname} // $now->{name} // '') eq ($old->{hostname} // $old->{name} // '');
}

# Checks the guest that has the number on this node now.
sub must_give_way {
    my ($what, $args, $present, $kept, $here) = @_;
    my ($vmid, $type) = @{$args}{qw(vmid type)};
    my ($now, $old) = map { settings_in($_, $vmid) } $present, $kept;
    fault('conflict', $what, 'another guest has its number now', "check both on the node: $present and $kept") if !is_same_guest($now, $old);
    fault('conflict', $what, 'it is locked (' . one_line($now->{lock}) . ')', 'unlock it first') if ($now->{lock} // 'create') ne 'create';
    # On a node that came back empty, the arriving disks get the names of the old ones.
    my %is_old = map { $_ => 1 } volumes_in($old);
    my ($reused) = grep { $is_old{$_} } volumes_in($now);
    fault('conflict', $what, one_line($reused) . ' is its present disk, so the old one is gone', 'leave the guest as it is')
      if defined $reused && $here eq $args->{to};
    return must_be_at_rest($what, $vmid, $type);
}

sub is_swapped {
    my ($args, $here) = @_;
    my $config = config_of($args->{to}, $args->{type}, $args->{vmid});
    return 1 if digest_of($config) eq $args->{aside};
    # Its own node may have started it since, and changed its config.
    return $here ne $args->{to} && -f $config && !kept_file($config, $args->{aside});
}

# After an interruption the number is free and both configs are kept, so a second call does the rest.
sub swap_back {
    my ($args, $limits) = @_;
    my ($vmid, $type, $to) = @{$args}{qw(vmid type to)};
    my $what = "guest $vmid did not get its kept config back";
    my $members = membership();
    must_be_quorate($what, $members);
    fault('not-found', $what, "there is no node $to in this cluster", 'check its name') if !$members->{node}{$to};
    return { vmid => $vmid, node => $to, changed => false() } if is_swapped($args, $members->{here});
    my ($present, $config) = map { config_of($_, $type, $vmid) } $members->{here}, $to;
    my $kept = kept_file($config, $args->{aside}) // fault('not-found', $what, "$to keeps no such config", "on the node: ls $config.kept-*");
    my ($other) = grep { $_ ne $present } glob "$NODES/*/lxc/$vmid.conf $NODES/*/qemu-server/$vmid.conf";
    fault('conflict', $what, 'its number is taken by ' . one_line($other), 'list the guests again: it may have moved') if defined $other;
    must_be_open_config($args, $kept, $limits);
    if (-f $present) {
        must_give_way($what, $args, $present, $kept, $members->{here});
        keep_config($what, $vmid, $present);
    }
    return record_dry_run('mv', [$kept, $config]) if $DRY_RUN;
    put_firewall_back($what, $vmid, $kept);
    move_config($what, $kept, $config);
    # A copy that stays only keeps its number from being used again.
    unlink "$kept.fw";
    return { vmid => $vmid, node => $to, changed => true() };
}

sub swap_back_probe {
    my ($args) = @_;
    my ($vmid, $to) = @{$args}{qw(vmid to)};
    return { state => 'already', evidence => "$vmid has its kept config on $to" } if is_swapped($args, membership()->{here});
    return { state => 'absent', evidence => "the config of $vmid is still set aside" } if kept_file(config_of($to, $args->{type}, $vmid), $args->{aside});
    return { state => 'unknown', evidence => "$to has no such config of $vmid, not even a kept one" };
}

sub adopt_here {
    my ($args) = @_;
    bad_input('keepOn needs aside') if defined $args->{keepOn};
    return guest_adopt($args);
}

sub if_aside {
    my ($with, $without) = @_;
    return sub { return ($_[0]{aside} ? $with : $without)->(@_) };
}

$VERB{'guest.lost'} = {
    args => { %GUEST, from => [\&a_node, 1], aside => [\&a_flag, 0] },
    run => if_aside(\&lost_with_kept, \&guest_lost),
};
$VERB{'guest.adopt'} = {
    args => { %GUEST, from => [\&a_node, 1], aside => [\&a_digest, 0], keepOn => [\&a_node, 0] },
    changes => 'vmid', run => if_aside(\&set_aside, \&adopt_here), probe => if_aside(\&set_aside_probe, \&guest_adopt_probe),
};
$VERB{'guest.return'} = {
    args => { %GUEST, to => [\&a_node, 1], aside => [\&a_digest, 0] },
    changes => 'vmid', run => if_aside(\&swap_back, \&guest_return), probe => if_aside(\&swap_back_probe, \&guest_return_probe),
};

1;
