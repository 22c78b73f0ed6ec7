// A map that three processes replicate. Kill any of them at any time. See docs/learn-paxos/multi-paxos.md.
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using NetMQ;
using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Storage.Identity;

var cluster = Configuration.OfMajority(3);
var port = 21300;
Member member;
try
{
    switch (args)
    {
        case ["format"]:
            Member.FormatAll(cluster);
            return 0;
        case ["memory"]:
            member = cluster.Members.Select(self => new Member(self, new MemoryTransport(self))).ToList()[0];
            break;
        case ["zeromq" or "udp", "1" or "2" or "3", .. var rest] when rest is [] || TrySetPort(rest):
            var self = new NodeId(uint.Parse(args[1], CultureInfo.InvariantCulture));
            var addresses = cluster.Members.ToDictionary(
                node => node, node => new IPEndPoint(IPAddress.Loopback, port + (int)node.Number));
            member = new Member(
                self, args[0] == "udp" ? new UdpTransport(self, addresses) : new ZeroMqTransport(self, addresses));
            break;
        default:
            Console.Error.WriteLine("arguments: format | zeromq 1|2|3 [PORT] | udp 1|2|3 [PORT] | memory");
            return 2;
    }
}
catch (Exception e) when (
    e is InvalidOperationException or DirectoryRefusedException or SocketException or NetMQException)
{
    Console.Error.WriteLine(e.Message);
    Environment.Exit(1); // This also ends the threads of members that have started.
    throw;
}

while (Console.ReadLine() is { } line)
{
    Console.WriteLine(Encoding.UTF8.GetByteCount(line) <= Driver.ValueBytesMax
        ? await member.RunAsync(line)
        : $"A command has at most {Driver.ValueBytesMax} bytes.");
}
return 0; // The member's thread continues until the process is ended.

bool TrySetPort(string[] rest) =>
    rest is [var text] && int.TryParse(text, out port) && port is > 0 and <= IPEndPoint.MaxPort - 3;
