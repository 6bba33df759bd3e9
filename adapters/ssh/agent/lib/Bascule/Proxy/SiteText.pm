package Bascule::Proxy::SiteText;

# The file of a web site: its name, its certificate and its text.

use strict;
use warnings;
use utf8;

use Digest::SHA ();

use Bascule::Exporter qw(import);
use Bascule::Proxy::CatchAll qw(catch_all_servers);

our @EXPORT_OK = qw($LIVE $SITES $WEBROOT certificate site_file site_names site_text);

# Each site is one file, in a folder that nginx includes as Debian and nginx.org ship it.
our $SITES   = '/etc/nginx/conf.d';
our $WEBROOT = '/var/lib/bascule-acme';
our $LIVE    = '/etc/letsencrypt/live';

sub site_file   { my ($domain) = @_; return "$SITES/bascule-$domain.conf" }
sub certificate { my ($domain) = @_; return "bascule-$domain" }
sub site_names  { my ($args)   = @_; return ($args->{domain}, @{ $args->{aliases} || [] }) }

# Fills in the template. Every value has passed the check of its field, so none can end a directive.
sub site_text {
    my ($args) = @_;
    my ($domain, $text) = @{$args}{qw(domain template)};
    my $live = "$LIVE/" . certificate($domain);
    my %with = (
        domain => $domain, address => $args->{address}, port => $args->{port}, certificate => "$live/fullchain.pem", key => "$live/privkey.pem",
        challenge => "location ^~ /.well-known/acme-challenge/ { root $WEBROOT; default_type text/plain; auth_basic off; }",
    );
    # The part that needs the certificate comes last, and is left out until there is one.
    $text =~ s/^\#[ \t]*https[ \t]*\n.*//imsx if !$args->{https};
    my $names = join ' ', site_names($args);
    $text =~ s/((?<![\w\$])server_name[^;\n]*?[ \t])\{domain\}(?=[\s;])/$1$names/gx;
    $text =~ s/(?<!\$)\{(domain|address|port|certificate|key|challenge)\}/$with{$1}/gx;
    $text .= "\n" if $text !~ /\n\z/x;
    $text = catch_all_servers($text) . $text;
    $text = "# Also named @{ $args->{aliases} }\n$text" if $args->{aliases};
    my $for = defined $args->{guest} ? "guest $args->{guest} ($args->{owner})" : 'an address';
    return "# Made by Bascule for $for at $args->{address}:$args->{port}, $args->{marker}, " . substr(Digest::SHA::sha256_hex($text), 0, 16) . "\n$text";
}

1;
