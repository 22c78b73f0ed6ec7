using System.Numerics;
using System.Security.Cryptography;
using Synod.Paxos.Essential;
using Log = Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Codec;

public sealed class PaxosCodecTests
{
    [Fact]
    public void The_example_of_the_page_has_the_documented_bytes()
    {
        // page: paxos-library
        var ballot = new Ballot(Round: 3, new NodeId(2), Incarnation: 1);
        var frame = PaxosCodec.Encode(new Accept(ballot, Value.FromText("hi")));

        var text = PaxosCodec.Decode(frame) switch
        {
            Prepare prepare => $"prepare {prepare.Ballot}",
            Accept accept => $"accept {accept.Value}",
            _ => "another message",
        };
        // end of page
        Assert.Equal("accept hi", text);
        Assert.Equal(WithChecksum(Convert.FromHexString("0103030201026869")), frame);
    }

    [Fact]
    public void Each_item_returns_as_it_was_although_the_buffer_is_reused() => Assert.All(CodecExamples.All, item =>
    {
        var frame = PaxosCodec.Encode(item);
        var decoded = PaxosCodec.Decode(frame);
        Array.Clear(frame);
        if (item is Log.Promise sent && decoded is Log.Promise received)
        {
            Assert.Equal(sent.Entries, received.Entries);
            decoded = received with { Entries = sent.Entries }; // A record compares lists by identity.
        }
        Assert.Equal(item, decoded);
    });

    [Fact]
    public void The_bytes_on_the_disks_of_users_never_change() => Assert.Equal(
        "422F696F5FB4530649BFD486D327204C",
        Convert.ToHexString(SHA256.HashData([.. CodecExamples.All.SelectMany(PaxosCodec.Encode)]), 0, 16));

    [Fact]
    public void A_frame_that_is_cut_or_has_a_flipped_bit_is_refused() => Assert.All(CodecExamples.All, item =>
    {
        var frame = PaxosCodec.Encode(item);
        for (var at = 0; at < frame.Length; at++)
        {
            byte[] flipped = [.. frame];
            flipped[at] ^= (byte)(1 << (at % 8));
            Assert.Throws<FormatException>(() => PaxosCodec.Decode(flipped));
            Assert.Throws<FormatException>(() => PaxosCodec.Decode(frame.AsSpan(0, at)));
        }
    });

    [Fact]
    public void Any_content_with_a_right_checksum_is_refused_or_is_the_only_encoding_of_an_item()
    {
        var random = new Random(1);
        for (var i = 0; i < 5000; i++)
        {
            var content = PaxosCodec.Encode(CodecExamples.All[i % CodecExamples.All.Length])[..^4];
            content[random.Next(1, content.Length)] = (byte)random.Next(256);
            var frame = WithChecksum(content);
            var error = Record.Exception(() => Assert.Equal(frame, PaxosCodec.Encode(PaxosCodec.Decode(frame))));
            Assert.True(error is null or FormatException, $"{Convert.ToHexString(frame)}: {error?.Message}");
        }
    }

    [Theory]
    [InlineData("020100", "version 2")]
    [InlineData("017F", "kind 127 is unknown")]
    [InlineData("01010000", "Further bytes")]
    [InlineData("010303020109", "incomplete")]
    [InlineData("01150000000000FFFFFFFF0F", "length is at most")] // Four billion entries.
    [InlineData("01150000000000818040", "at most 1048576, not 1048577")]
    [InlineData("01150000000000808040", "incomplete")]
    [InlineData("012901010129", "kind 41")] // A sender inside a sender.
    [InlineData("0101FFFFFFFFFFFFFFFF7F0101", "round is at most")]
    [InlineData("014B0103", "3 is no Vote")]
    [InlineData("0105000302010100", "above the promised")]
    [InlineData("010503020103020100", "only together")]
    [InlineData("010100", "holds a Synod.Paxos.Essential.Prepare")]
    public void The_error_names_what_is_wrong(string content, string reason)
    {
        var frame = WithChecksum(Convert.FromHexString(content));
        Assert.Contains(reason, Assert.Throws<FormatException>(() => PaxosCodec.Decode<AcceptorState>(frame)).Message);
    }

    [Fact]
    public void What_could_not_be_decoded_is_not_encoded()
    {
        var tooLong = new Value(new byte[PaxosCodec.FrameBytesMax]);
        Assert.Throws<ArgumentException>(() => PaxosCodec.Encode(42));
        Assert.Throws<ArgumentException>(() => PaxosCodec.Encode(new AcceptorState(default, default, new Value())));
        Assert.Throws<ArgumentException>(() => PaxosCodec.Encode(new Log.Forward(tooLong)));
    }

    [Fact]
    public void Each_kind_of_message_goes_from_an_output_to_a_replica() => Assert.All(
        Enum.GetValues<Log.MessageKind>(), kind =>
        {
            var message = CodecExamples.LogMessages.Single(
                example => Enum.Parse<Log.MessageKind>(example.GetType().Name) == kind);
            var output = new Log.ReplicaOutput();
            var list = output.GetType().GetProperties()
                .First(property => property.PropertyType.GenericTypeArguments.Contains(message.GetType()));
            ((System.Collections.IList)list.GetValue(output)!).Add(message);
            var from = new Log.Sender(new NodeId(2), 1, 1);
            var frame = PaxosCodec.Encode(from, output, new Log.Outgoing(new NodeId(1), kind, 0, 0));
            Assert.Equal(PaxosCodec.Encode((from, message)), frame);
            var replica = new Log.Replica(new NodeId(1), Configuration.OfMajority(3), new Log.ReplicaOptions());
            PaxosCodec.Deliver(frame, replica, new Instant(0), new Log.ReplicaOutput());
        });

    [Fact]
    public void Three_replicas_agree_through_frames()
    {
        var cluster = Configuration.OfMajority(3);
        var hosts = cluster.Voters.ToDictionary(node => node, node => (
            Replica: new Log.Replica(node, cluster, new Log.ReplicaOptions()),
            Output: new Log.ReplicaOutput(), Inbox: new Queue<byte[]>()));
        var random = new Random(1);
        var now = new Instant(0);
        var commands = new Queue<string>(["x = 1"]);
        List<string> applied = [];
        for (var turn = 0; turn < 500; turn++)
        {
            now += TimeSpan.FromMilliseconds(20);
            foreach (var (replica, output, inbox) in hosts.Values)
            {
                foreach (var peer in cluster.Voters.Where(peer => turn == 0 && peer != replica.Self))
                {
                    replica.LinkUp(now, peer, output);
                }
                replica.Persisted(now, output.LastRecord, output);
                while (inbox.TryDequeue(out var frame))
                {
                    PaxosCodec.Deliver(frame, replica, now, output);
                }
                if (replica.IsLeading && commands.TryDequeue(out var command))
                {
                    replica.Propose(now, Value.FromText(command), output);
                }
                replica.Finish(now, (ulong)random.NextInt64(), output);
                output.Records.ForEach(record => Assert.Equal(record, PaxosCodec.Decode(PaxosCodec.Encode(record))));
                var from = new Log.Sender(replica.Self, Configuration.FirstIncarnation, cluster.Number);
                output.Outgoing.ForEach(next => hosts[next.To].Inbox.Enqueue(PaxosCodec.Encode(from, output, next)));
                applied.AddRange(output.Decrees.Where(chosen => chosen.Decree.Kind == Log.DecreeKind.Command)
                    .Select(chosen => $"{replica.Self}: {chosen.Decree.Value}"));
                output.Clear();
            }
        }
        Assert.Equal(["n1: x = 1", "n2: x = 1", "n3: x = 1"], applied.Order(StringComparer.Ordinal));
    }

    private static byte[] WithChecksum(byte[] content) =>
        [.. content, .. BitConverter.GetBytes(~content.Aggregate(uint.MaxValue, BitOperations.Crc32C))];
}
