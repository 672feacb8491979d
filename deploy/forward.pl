#!/usr/bin/perl
# forward.pl ADDRESS PORT [CONNECTIONS]: carries connections to this port of this address to the same
# port on loopback, 8 at a time unless given. Perl is in every Debian image, so that making ours needs no network.
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;

my ($address, $port, $connections) = (@ARGV, 8);
my $server = IO::Socket::INET->new(LocalAddr => $address, LocalPort => $port, Listen => 64, ReuseAddr => 1)
    or die "$address:$port: $!\n";

# One connection at a time for each process; more wait.
for (2 .. $connections) { fork or last }
while (my $client = $server->accept) {
    my $node = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $port) or next;
    my $both = IO::Select->new($client, $node);
    CONNECTION: while (my @ready = $both->can_read) {
        for my $from (@ready) {
            my $to = $from == $client ? $node : $client;
            sysread $from, my $bytes, 65_536 or last CONNECTION;
            local $SIG{PIPE} = 'IGNORE';
            print {$to} $bytes and $to->flush or last CONNECTION;
        }
    }
}
