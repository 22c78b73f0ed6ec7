using Synod.Paxos.Drivers;

namespace Synod.Paxos.Tests.Drivers;

public sealed class DriverFrameTests
{
    private static readonly SnapshotId Id = new(new Slot(5), 6, 7);

    private static readonly (object Item, string Content)[] Examples =
    [
        (new SnapshotPiece(Id, 1, Value.FromText("a")), "015A050607010161"),
        (new PieceRequest(Id, 1), "015B05060701"),
        (new Addressed(9, new NodeId(1), new NodeId(2), 3, 4, new PieceRequest(Id, 1)), "015C09010203045B05060701"),
        (new Identity(Value.FromText("a"), new NodeId(2), Value.FromText("b")), "015D0161020162"),
        (new Started(3), "015E03"),
        (new NumberedCommand(new NodeId(1), 2, 4, 3, Value.FromText("a")), "015F010204030161"),
        (new MarkedValue([new Ballot(3, new NodeId(2), 1)], Value.FromText("a")), "0160010302010161"),
        (new WriteCounts([4, 5]), "0161020405"),
    ];

    [Fact]
    public void The_bytes_in_the_stores_of_users_never_change() => Assert.All(
        Examples, static each => Assert.Equal(each.Content, Convert.ToHexString(PaxosCodec.Encode(each.Item)[..^4])));

    [Fact]
    public void A_snapshot_keeps_its_bytes()
    {
        var state = new AppliedState(new TextMachine());
        var command = PaxosCodec.Encode(new NumberedCommand(new NodeId(2), 7, 4, 3, Value.FromText("a")));
        state.Apply(new(new Slot(1), new(Synod.Paxos.Multi.DecreeKind.Command, new Value(command))));
        Assert.Equal("0161" + "0207" + "03" + "010010", Convert.ToHexString(state.Save().Bytes.Span));
    }

    [Fact]
    public void Any_content_with_a_right_checksum_is_refused_or_is_the_only_encoding_of_an_item()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var content = Convert.FromHexString(Examples[i % Examples.Length].Content);
            content[random.Next(2, content.Length)] = (byte)random.Next(256);
            byte[] frame = [.. content, .. BitConverter.GetBytes(Crc32C.Of(content))];
            var error = Record.Exception(() => Assert.Equal(frame, PaxosCodec.Encode(PaxosCodec.Decode(frame))));
            Assert.True(error is null or FormatException, $"{Convert.ToHexString(frame)}: {error?.Message}");
        }
    }
}
