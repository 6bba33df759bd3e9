package Bascule::Proxy::Upstreams;

# What a new site needs, although nginx -t passes without it; and the addresses of a VM behind the proxy.

use strict;
use warnings;
use utf8;


use Bascule::Access::Users qw(stat_inside);
use Bascule::Answers qw(absent fault one_line unreadable);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_vmid);
use Bascule::Guests::Agent qw(agent_result);
use Bascule::Guests::Running qw(must_inside);
use Bascule::Node::Files qw(file_text);
use Bascule::Proxy::Nginx qw(server_names values_in);
use Bascule::Proxy::Servers qw($OCTET);
use Bascule::Proxy::SiteText qw($LIVE certificate site_names site_text);
use Bascule::Proxy::Visits qw(guest_addresses);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw($CONFIG $QUESTION_WAIT);

our @EXPORT_OK = qw(must_have_password_files must_serve_all_names);

# Lists the files that a directive names by a whole path without variables.
sub files_named_by {
    my ($text, $directive) = @_;
    my %files = map { m{\A(/[\w./+@-]{1,300})\z}ax ? ($1 => 1) : () } values_in($text, $directive);
    my @sorted = sort keys %files;
    return @sorted;
}

# Ends the call if a site with several names would not serve one of them, or with a certificate that browsers refuse.
sub must_serve_all_names {
    my ($args, $what) = @_;
    return if !$args->{aliases};
    my ($vmid, $text) = ($args->{vmid}, site_text({ %{$args}, https => 1 }));
    my %served = map { $_ => 1 } server_names($text);
    fault('refused', $what, 'its template has no place for several names', 'write server_name {domain}; in the template') if grep { !$served{$_} } site_names($args);
    my @files = files_named_by($text, 'ssl_certificate');
    return if !@files || grep { $_ eq "$LIVE/" . certificate($args->{domain}) . '/fullchain.pem' } @files;
    my $printed = join '', map { must_inside($vmid, ['openssl', 'x509', '-in', $_, '-noout', '-ext', 'subjectAltName'], {}, $what)->{out} } @files;
    my %covered = map { lc() => 1 } $printed =~ /DNS:([^,\s]+)/gx;
    my @missing = grep { !$covered{$_} && !$covered{ s/\A[^.]+/*/rx } } site_names($args);
    return if !@missing;
    return fault('conflict', $what, "the certificate of its template, $files[0], is not for " . one_line(join ', ', @missing), "get one for all its names in CT $vmid, or choose another template");
}

# Without its file of passwords, nginx refuses every visitor.
sub must_have_password_files {
    my ($args, $what) = @_;
    my @files = files_named_by(site_text({ %{$args}, https => 1 }), 'auth_basic_user_file');
    my $there = stat_inside($args->{vmid}, @files);
    my ($missing) = grep { !$there->{$_} } @files or return;
    return fault('conflict', $what, "its template asks for a password, and the file $missing is missing", "make it in CT $args->{vmid}: htpasswd -c $missing USER");
}

# Asks the guest agent for the IPv4 addresses on the cards that Proxmox gave the VM, in their order. Bridges of Docker and
# tunnels have other MAC addresses. Root in the VM decides what the agent says.
sub vm_addresses {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    unreadable("this node does not allow guest $vmid: add it to vmids in $CONFIG") if !may_touch(node_config(), $vmid);
    my $config = (file_text("/etc/pve/qemu-server/$vmid.conf") // absent('it is not on this node')) =~ s/^\[.*//msrx;
    absent('it has no guest agent') if $config !~ /^agent:/mx;
    my $list = agent_result($vmid, 'network-get-interfaces', { wait => $QUESTION_WAIT * 0.7, limit => 1_048_576 });
    unreadable('its guest agent refuses to tell its addresses (guest-network-get-interfaces)') if ref $list eq 'HASH' && $list->{error};
    unreadable('its guest agent does not answer') if ref $list ne 'ARRAY';
    my @cards = grep { ref eq 'HASH' && ref $_->{'ip-addresses'} eq 'ARRAY' } @{$list};
    my @found;
    for my $mac (grep { /:/x } guest_addresses($config)) {
        my @entries = map { @{ $_->{'ip-addresses'} } } grep { lc($_->{'hardware-address'} // '') eq $mac } @cards;
        push @found, grep { /\A(?:$OCTET)(?:[.](?:$OCTET)){3}\z/x } map { ref eq 'HASH' ? $_->{'ip-address'} // () : () } @entries;
    }
    return { addresses => [splice @found, 0, 32] };
}

$QUESTION{vmaddresses} = { args => { vmid => [\&a_vmid, 1] }, run => \&vm_addresses };

1;
