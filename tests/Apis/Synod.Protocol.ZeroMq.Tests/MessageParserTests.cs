using System.Text;

namespace Synod.Protocol.ZeroMq.Tests;

/// <summary>Messages arrive in pieces of any size, and some of them are not messages.</summary>
public sealed class MessageParserTests
{
    private const int BytesMax = 1000;
    private const int FramesMax = 5;

    [Fact]
    public void A_message_is_the_same_however_its_bytes_are_split()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var sent = Enumerable.Range(0, random.Next(1, 5)).Select(_ => RandomMessage(random)).ToList();
            var bytes = sent.SelectMany(frames => Write(frames)).ToArray();
            using var parser = new MessageParser(BytesMax, FramesMax);
            List<Message> received = [];
            for (var at = 0; at < bytes.Length;)
            {
                var length = Math.Min(bytes.Length - at, random.Next(1, 400));
                ReadOnlyMemory<byte> input = bytes.AsMemory(at, length);
                while (parser.TryRead(ref input, out var message))
                {
                    received.Add(message);
                }
                Assert.True(input.IsEmpty);
                at += length;
            }
            Assert.Equal(sent, received.Select(Frames));
        }
    }

    [Fact]
    public void A_withdrawn_message_has_no_memory_and_continues_after_its_bytes_are_put_back()
    {
        var budget = new Budget(long.MaxValue);
        using var parser = new MessageParser(BytesMax, FramesMax, budget);
        byte[][] frames = [[1, 2], [3, 4, 5, 6, 7], [8]];
        var bytes = Write(frames);
        ReadOnlyMemory<byte> input = bytes.AsMemory(..^6);
        Assert.False(parser.TryRead(ref input, out _));
        Assert.Equal([1, 2, 3, 4], parser.Received.ToArray());
        Assert.Equal(3, parser.MissingBytes);

        parser.Withdraw();
        Assert.Equal((0, 7), (budget.Bytes, parser.MissingBytes));
        parser.Reserve();
        Assert.Equal(7, budget.Bytes);
        parser.PutBack([1, 2, 3, 4, 5, 6]);
        input = bytes.AsMemory(^4..);
        Assert.True(parser.TryRead(ref input, out var message));
        Assert.Equal(frames, Frames(message));
        Assert.Equal(0, budget.Bytes);
    }

    [Fact]
    public void A_message_that_is_too_long_keeps_its_first_frames_and_the_next_one_is_read()
    {
        var budget = new Budget(long.MaxValue);
        using var parser = new MessageParser(BytesMax, FramesMax, budget);
        ReadOnlyMemory<byte> input = (byte[])
        [
            .. Write([[1], [2], new byte[BytesMax], [4]]), .. Write([[1], [2], [3], [4], [5], [6], [7]]), .. Write([[9]]),
        ];
        Assert.True(parser.TryRead(ref input, out var tooManyBytes));
        Assert.Equal([[1], [2]], Frames(tooManyBytes));
        Assert.Contains("1000 bytes", tooManyBytes.Problem, StringComparison.Ordinal);
        Assert.True(parser.TryRead(ref input, out var tooManyFrames));
        Assert.Equal([[1], [2], [3], [4], [5]], Frames(tooManyFrames));
        Assert.Contains("5 frames", tooManyFrames.Problem, StringComparison.Ordinal);
        Assert.True(parser.TryRead(ref input, out var next));
        Assert.Equal([[9]], Frames(next));
        Assert.Null(next.Problem);
    }

    [Fact]
    public void A_message_without_an_end_uses_no_more_memory_than_the_limit()
    {
        var budget = new Budget(BytesMax);
        using (var parser = new MessageParser(BytesMax, FramesMax, budget))
        {
            ReadOnlyMemory<byte> endless = (byte[])[FrameFlags.More, 200, .. new byte[200]];
            for (var i = 0; i < 10_000; i++)
            {
                var input = endless;
                Assert.False(parser.TryRead(ref input, out _));
            }
            Assert.True(budget.FreeBytes <= 0);
        }
        Assert.False(budget.FreeBytes <= 0); // The bytes are free when the connection ends.
    }

    [Theory]
    [InlineData(new byte[] { 0x08, 1, 0 })]
    [InlineData(new byte[] { 0x05, 1, 0 })]
    [InlineData(new byte[] { 0x02, 0xFF, 0, 0, 0, 0, 0, 0, 0 })]
    public void Bytes_that_are_no_frame_end_the_input(byte[] bytes)
    {
        using var parser = new MessageParser(BytesMax, FramesMax);
        ReadOnlyMemory<byte> input = bytes;
        Assert.False(parser.TryRead(ref input, out _));
        Assert.True(parser.IsFaulty);
    }

    [Fact]
    public void Random_bytes_never_throw()
    {
        for (var seed = 0; seed < 2000; seed++)
        {
            var bytes = new byte[200];
            new Random(seed).NextBytes(bytes);
            bytes[0] &= FrameFlags.All;
            using var parser = new MessageParser(BytesMax, FramesMax);
            ReadOnlyMemory<byte> input = bytes;
            while (parser.TryRead(ref input, out var message))
            {
                _ = ProtocolCommands.SocketTypeOf(message);
                _ = ProtocolCommands.PongFor(message);
                _ = ProtocolCommands.TryReadSubscription(message, out _, out _);
            }
            Assert.True(input.IsEmpty || parser.IsFaulty);
        }
    }

    [Fact]
    public void The_type_of_a_socket_is_read_from_READY()
    {
        Assert.Equal("DEALER", ProtocolCommands.SocketTypeOf(Read(ProtocolCommands.Ready("DEALER"))));
        Assert.Null(ProtocolCommands.SocketTypeOf(Read(ProtocolCommands.Error("no"))));
        // libzmq also sends an identity, and may send it first.
        byte[] body = [.. "\u0005READY"u8, 8, .. "Identity"u8, 0, 0, 0, 2, 7, 7, 11, .. "socket-type"u8, 0, 0, 0, 3, .. "SUB"u8];
        Assert.Equal("SUB", ProtocolCommands.SocketTypeOf(Read([FrameFlags.Command, (byte)body.Length, .. body])));
    }

    [Fact]
    public void A_heartbeat_of_the_protocol_gets_its_context_back()
    {
        byte[] body = [.. "\u0004PING"u8, 0, 10, .. "context"u8];
        var pong = Read(ProtocolCommands.PongFor(Read([FrameFlags.Command, (byte)body.Length, .. body]))!);
        Assert.Equal("\u0004PONGcontext", Encoding.ASCII.GetString(pong[0].Span));
    }

    private static Message Read(byte[] bytes)
    {
        using var parser = new MessageParser(BytesMax, FramesMax);
        ReadOnlyMemory<byte> input = bytes;
        Assert.True(parser.TryRead(ref input, out var message));
        return message;
    }

    private static byte[][] RandomMessage(Random random) =>
        [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ =>
        {
            var frame = new byte[random.Next(3) * random.Next(160)];
            random.NextBytes(frame);
            return frame;
        })];

    private static byte[] Write(byte[][] frames)
    {
        var writer = new MessageWriter();
        foreach (var frame in frames)
        {
            writer.Frame(frame);
        }
        return writer.End().ToArray();
    }

    private static byte[][] Frames(Message message) =>
        [.. Enumerable.Range(0, message.Count).Select(index => message[index].ToArray())];

    private sealed class Budget(long bytesMax) : IMessageBudget
    {
        public long Bytes { get; private set; }

        public long FreeBytes => bytesMax - Bytes;

        public long Take(long bytes) => Bytes += bytes;
    }
}
