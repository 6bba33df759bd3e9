package Bascule::Proxy::Visits;

# Question sites: does each site of the proxy answer, and which certificate does it serve.
# A site is requested from inside the proxy, at the proxy's own address. No name is resolved, and only status, dates and
# whether the certificate is for its name leave the proxy.

use strict;
use warnings;
use utf8;

use MIME::Base64 ();

use Bascule::Answers qw(false flag true unreadable);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_vmid);
use Bascule::Guests::Config qw(guest_config);
use Bascule::Guests::Running qw(guest_state inside);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Proxy::Nginx qw(nginx_config nginx_workers);
use Bascule::Proxy::Servers qw(is_address served_sites);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw($CONFIG);

our @EXPORT_OK = qw(guest_addresses);

our $VISIT = <<'END_OF_VISIT';
#include visit.sh
END_OF_VISIT

# SITE_WAIT is the seconds that one site gets. The next two are seconds from the start of the question, after which no site
# is begun and no config is read.
our $SITE_WAIT = 6;
my $LAST_SITE   = 8;
my $LAST_CONFIG = 18;
my $MOST_SITES  = 1000;

# Lists the IP and MAC addresses in the config of a guest, without those of its snapshots.
sub guest_addresses {
    my ($text) = @_;
    my @cards = ($text =~ s/^\[.*//msrx) =~ /^(?:net|ipconfig)[0-9]+:(.*)$/gmx;
    return map { lc } map { (m{\bip6?=([0-9A-Fa-f.:]+)/}gx, /=((?:[0-9A-Fa-f]{2}:){5}[0-9A-Fa-f]{2})(?:,|\z)/gx) } @cards;
}

# The first two times in a certificate are those of its validity (RFC 5280, 4.1). Returns {starts, ends}, or nothing.
sub validity {
    my ($base64) = @_;
    my $time = qr/\x17\x0d[0-9]{12}Z|\x18\x0f[0-9]{14}Z/x;
    my @times = MIME::Base64::decode_base64($base64 // '') =~ /\x30[\x1e\x20\x22]($time)($time)/x or return;
    my ($starts, $ends) = map { iso_time(substr $_, 2, -1) } @times;
    return { starts => $starts, ends => $ends };
}

sub iso_time {
    my ($digits) = @_;
    $digits = ($digits lt '50' ? '20' : '19') . $digits if length $digits == 12;
    return sprintf '%s-%s-%sT%s:%s:%sZ', unpack 'A4 (A2)5', $digits;
}

# Returns {result, reach, validity, mismatch} by the index of a site or the path of a file. Those for which time ran out are missing.
sub check_sites {
    my ($vmid, $sites, $began) = @_;
    my %files = map { $_ => 1 } map { @{ $_->{files} } } @{$sites};
    my @jobs = map { "file $_ $_" } sort keys %files;
    # The order of a hash differs in each call, so sites that hang do not always delay the same others.
    my %numbers = map { $_ => 1 } 0 .. $#{$sites};
    for my $number (keys %numbers) {
        my $site = $sites->[$number];
        my @upstream = is_address($site->{upstream}) ? @{ $site->{upstream} }{qw(address port)} : ();
        push @jobs, join ' ', $site->{tls} ? 'https' : 'http', $number, @{$site}{qw(address port host)}, @upstream;
    }
    my ($last) = ($began + $LAST_SITE - time) =~ /\A([0-9]+)\z/x or unreadable('nginx took too long to print its configuration');
    my $said = inside($vmid, ['bash', '-c', $VISIT, 'visit', $SITE_WAIT, $last], { stdin => join('', map { "$_\n" } @jobs), wait => $last + $SITE_WAIT + 4 });
    unreadable('the proxy has no bash') if ($said->{code} // 0) == 127;
    my %visits;
    while ($said->{out} =~ /^(\S+)[ ]([1-5][0-9]{2}|refused|silent|closed|unasked|-)[ ](open|refused|unreachable|-)[ ](\S*)([ ]other-name)?$/gmx) {
        my ($id, $result, $reach, $certificate, $mismatch) = ($1, $2, $3, $4, $5);
        $visits{$id} = { result => $result, reach => $reach, validity => scalar validity($certificate), mismatch => $mismatch };
    }
    return \%visits;
}

sub site_answer {
    my ($site, $visit, $visits) = @_;
    my ($result, $reach, $served) = @{ $visit || {} }{qw(result reach validity)};
    my %answer = (name => $site->{name}, tls => flag($site->{tls}));
    $answer{upstream} = { %{ $site->{upstream} }, ($reach // '-') eq '-' ? () : (reach => $reach) } if $site->{upstream};
    return \%answer if !defined $result || $result eq 'unasked' || $result eq '-';
    my ($file_ends) = sort map { $visits->{$_} && $visits->{$_}{validity} ? $visits->{$_}{validity}{ends} : () } @{ $site->{files} };
    my $is_for_other_name = $served && $visit->{mismatch} && $site->{host} !~ /\A[0-9.]+\z|:/x;
    return {
        %answer,
        $result =~ /\A[0-9]/x ? (status => $result + 0) : (failure => $result),
        $served            ? (certificate => $served)    : (),
        $file_ends         ? (fileEnds    => $file_ends) : (),
        $is_for_other_name ? (otherName   => true())     : (),
    };
}

# Maps each address to the guests that have it in their config, or whose MAC address the proxy knows for it. Returns undef
# when time runs out.
sub guests_behind {
    my ($vmid, $addresses, $config, $began) = @_;
    my %mac = lc(inside($vmid, ['cat', '/proc/net/arp'], { wait => 2 })->{out}) =~ /^(\S+)\s+\S+\s+0x[26]\s+(\S+)/gmx;
    my %having;
    for my $folder (map { ("/etc/pve/nodes/$_/lxc", "/etc/pve/nodes/$_/qemu-server") } folder_names('/etc/pve/nodes')) {
        for my $guest (grep { may_touch($config, $_) } map { /\A([0-9]{3,9})[.]conf\z/x } folder_names($folder)) {
            return if time > $began + $LAST_CONFIG;
            $having{$_}{$guest} = 1 for guest_addresses(file_text("$folder/$guest.conf") // '');
        }
    }
    return { map { $_ => [map { $_ + 0 } sort keys %{ $having{$_} // $having{ $mac{$_} // '' } // {} }] } @{$addresses} };
}

sub sites_question {
    my ($args) = @_;
    my ($vmid, $began, $config) = ($args->{vmid}, time, node_config());
    unreadable("this node does not allow the proxy: add its number to vmids in $CONFIG") if !may_touch($config, $vmid);
    my $now = guest_config($vmid)->{now};
    unreadable('the proxy does not run') if guest_state($vmid) ne 'RUNNING';
    my $reads = nginx_config($vmid, 'nothing was read', $LAST_SITE);
    unreadable('nginx -T in the proxy did not end, or printed too much') if !defined $reads->{said}{code} || $reads->{said}{late};
    my $runs = sub { flag(nginx_workers($vmid, { text => $reads->{text} // '' })) };
    return { vmid => $vmid, valid => false(), runs => $runs->(), sites => [], skipped => [] } if !$reads->{files};
    my %own = map { $_ => 1 } guest_addresses(join "\n", map { "$_:$now->{$_}" } keys %{$now});
    my @all = served_sites($reads, \%own);
    unreadable("the proxy has more than $MOST_SITES sites") if @all > $MOST_SITES;
    my @sites   = grep { !$_->{why} } @all;
    my $visits  = check_sites($vmid, \@sites, $began);
    my @answers = map { site_answer($sites[$_], $visits->{$_}, $visits) } 0 .. $#sites;
    my $guests  = $args->{guests} ? guests_behind($vmid, [map { $_->{address} } grep { is_address($_) } map { $_->{upstream} } @sites], $config, $began) : undef;
    return {
        vmid    => $vmid,
        valid   => true(),
        runs    => (grep { $_->{status} } @answers) ? true() : $runs->(),
        sites   => \@answers,
        skipped => [grep { $_->{why} } @all],
        $guests ? (guests => $guests) : (),
    };
}

$QUESTION{sites} = { args => { vmid => [\&a_vmid, 1], guests => [\&a_flag, 0] }, run => \&sites_question };

1;
