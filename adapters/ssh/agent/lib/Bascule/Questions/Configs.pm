package Bascule::Questions::Configs;

# The question about the network settings of all guests, which the API tells only guest by guest.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Answers qw(encode flag unreadable);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Guests::Config qw(uri_decoded);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);

# Only these settings leave the node. Others may hold secrets, as the notes and the password for cloud-init do.
my $NETWORK_SETTING = qr/onboot|hostname|name|(?:net|ipconfig)[0-9]{1,2}/x;

# The answer ends before it has this many bytes, which is enough for about 5,000 guests.
our $CONFIGS_BYTES = 1_048_576;

# Returns {now, [next], ours, [copyOf]} of a config. It returns nothing where Proxmox might read the text otherwise, so the API is asked.
sub network_settings {
    my ($text, $type) = @_;
    my ($current, %section) = split /^\[([^\]\n]*)\][^\S\n]*$/mx, "\n$text", -1;
    my $pending_name = $type eq 'lxc' ? qr/\Apve:pending\z/ix : qr/\Apending\z/ix;
    my @pending = grep { $_ =~ $pending_name } keys %section;
    # In the config of a container, a heading that Proxmox does not know begins no section.
    return if @pending > 1 || $type eq 'lxc' && grep { $_ !~ $pending_name && !/\A[a-z][a-z0-9_-]+\z/ix } keys %section;
    my $changes = @pending ? $section{ $pending[0] } : '';
    my ($now, $changed) = map { +{/^($NETWORK_SETTING):[^\S\n]*(\S.*?)[^\S\n]*$/gmx} } $current, $changes;
    return if grep { !/\A[\x20-\x7e]{1,1024}\z/x } values %{$now}, values %{$changed};
    my %next = (%{$now}, %{$changed});
    my $deleted = ($changes =~ /^delete:(.*)$/gmx)[-1] // '';
    delete @next{ $deleted =~ /[^\s,;!]+/gx };
    return { now => $now, (@pending ? (next => \%next) : ()), origin_in_notes($current) };
}

# The notes stay on the node. Bascule writes into them that it has made a guest, or of which guest it is a restored copy.
sub origin_in_notes {
    my ($current) = @_;
    my $notes = uri_decoded(join "\n", $current =~ /^(?:\#|description:[^\S\n]*)(.*)$/gmx);
    my ($original) = $notes =~ /^(?:CT|VM)[ ]([0-9]{1,9})[ ](?:\S+[ ])?as[ ]of[ ].+,[ ]restored[ ]for[ ].+[ ]by[ ]Bascule/mx;
    my $is_ours = $notes =~ /\AMade[ ]for[ ]\S+[ ]by[ ]Bascule\b/x;
    return (ours => flag($is_ours), (defined $original ? (copyOf => 0 + $original) : ()));
}

# Every node has the configs of all nodes, but without quorum they may be old. A node outside a cluster lists no `cluster`.
sub all_network_settings {
    my $members = eval { JSON::PP->new->decode(file_text('/etc/pve/.members') // '') };
    unreadable('the cluster file system does not answer') if ref $members ne 'HASH';
    unreadable('this node has no quorum') if $members->{cluster} && !$members->{cluster}{quorate};
    my ($config, $room, @guests) = (node_config(), $CONFIGS_BYTES);
    for my $node (folder_names('/etc/pve/nodes')) {
        for my $type (qw(lxc qemu)) {
            my $folder = "/etc/pve/nodes/$node/" . ($type eq 'lxc' ? 'lxc' : 'qemu-server');
            for my $vmid (grep { may_touch($config, $_) } map { /\A([1-9][0-9]{2,8})[.]conf\z/x } folder_names($folder)) {
                my $text     = file_text("$folder/$vmid.conf") // next;
                my $settings = network_settings($text, $type) or next;
                my $guest    = { vmid => 0 + $vmid, type => $type, %{$settings} };
                $room -= length encode($guest);
                return { guests => \@guests } if $room < 0;
                push @guests, $guest;
            }
        }
    }
    return { guests => \@guests };
}

$QUESTION{configs} = { run => \&all_network_settings };

1;
