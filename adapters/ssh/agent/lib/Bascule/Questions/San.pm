package Bascule::Questions::San;

# Questions about a SAN: three, since LVM hangs with a volume that has no path, while the other two still answer.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(absent one_line unreadable);
use Bascule::Commands qw(json_output_of);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw(%PROGRAM $ROOT);

$PROGRAM{$_} = "/sbin/$_" for qw(multipathd vgs lvs);

sub san_text {
    my ($value) = @_;
    return defined $value && !ref $value ? one_line($value) : unreadable('a column is missing');
}

sub san_number {
    my ($value) = @_;
    return san_text($value) =~ /\A([0-9]+(?:[.][0-9]+)?)\z/x ? 0 + $1 : unreadable('a column holds no number');
}

sub san_list {
    my ($value) = @_;
    return ref $value eq 'ARRAY' ? @{$value} : unreadable('a list is missing');
}

# This reads sysfs, because iscsiadm waits for its daemon and can print passwords.
sub san_sessions {
    absent('iSCSI is not loaded') if !-d "$ROOT/sys/class/iscsi_session";
    my @sessions;
    for my $number (map { /\Asession([0-9]+)\z/x } folder_names('/sys/class/iscsi_session')) {
        my $folder = "/sys/class/iscsi_session/session$number";
        push @sessions, {
            target => san_text(file_text("$folder/targetname")),
            state  => san_text(file_text("$folder/state")),
            portal => san_text(file_text("/sys/class/iscsi_connection/connection$number:0/persistent_address")),
        };
    }
    return { sessions => \@sessions };
}

sub san_maps {
    my @maps;
    for my $map (san_list(json_output_of('multipathd', [qw(show maps json)])->{maps})) {
        my @paths = map { +{ dev => san_text($_->{dev}), kernel => san_text($_->{dm_st}), check => san_text($_->{chk_st}) } }
          map { san_list($_->{paths}) } san_list($map->{path_groups});
        push @maps, { paths => \@paths, map { $_ => san_text($map->{$_}) } qw(name uuid queueing) };
    }
    return { maps => \@maps };
}

sub san_report {
    my ($kind, $columns) = @_;
    my $said = json_output_of("${kind}s", [qw(--reportformat json --units b --nosuffix -o), $columns]);
    return map { san_list($_->{$kind}) } san_list($said->{report});
}

sub san_lvm {
    my @found = san_report('vg', 'vg_name,vg_uuid,vg_size,vg_free,vg_missing_pv_count,vg_autoactivation');
    my (@thin, @groups, %autoactivated);
    for my $volume (san_report('lv', 'vg_name,vg_uuid,lv_name,lv_attr,lv_size,data_percent,metadata_percent,lv_autoactivation')) {
        $autoactivated{ $volume->{vg_uuid} }++ if $volume->{lv_name} =~ /\Avm-[0-9]+-/x && $volume->{lv_autoactivation};
        my ($health) = san_text($volume->{lv_attr}) =~ /\At.{7}(.)/x or next;
        my %pool = (group => san_text($volume->{vg_name}), name => san_text($volume->{lv_name}), size => san_number($volume->{lv_size}), health => $health);
        # A pool that is not active, or has failed, has no figures.
        $pool{$_} = san_number($volume->{"${_}_percent"}) for grep { length $volume->{"${_}_percent"} } qw(data metadata);
        push @thin, \%pool;
    }
    for my $group (@found) {
        push @groups, {
            name          => san_text($group->{vg_name}),
            uuid          => san_text($group->{vg_uuid}),
            size          => san_number($group->{vg_size}),
            free          => san_number($group->{vg_free}),
            missing       => san_number($group->{vg_missing_pv_count}),
            autoactivated => $group->{vg_autoactivation} && $autoactivated{ $group->{vg_uuid} } || 0,
        };
    }
    return { groups => \@groups, thin => \@thin };
}

$QUESTION{iscsi}     = { run => \&san_sessions };
$QUESTION{multipath} = { run => \&san_maps };
$QUESTION{lvm}       = { run => \&san_lvm };

1;
