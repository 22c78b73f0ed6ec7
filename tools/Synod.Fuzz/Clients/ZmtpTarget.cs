using Synod.Protocol.ZeroMq;

namespace Synod.Fuzz.Clients;

/// <summary>The bytes of a ZeroMQ client: greeting, frames, and the commands of the protocol.</summary>
internal sealed class ZmtpTarget : FuzzTarget
{
    // The limits are low, so that short inputs reach them.
    private const int MessageBytesMax = 6000;
    private const int FramesMax = 8;
    private const int BudgetBytes = 2 * MessageBytesMax;

    public override string Name => "zmtp";

    public override string[] Assemblies => ["Synod.Protocol.ZeroMq"];

    public override IEnumerable<string> Words => ["\u0005ERROR", "\u0006CANCEL", "\u0009SUBSCRIBE", "\u0004PING"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        [.. Greeting.Create(), .. ProtocolCommands.Ready("DEALER"), .. Frames(false, [], [1, 2], new byte[300])],
        [.. Greeting.Create(isPlain: true), .. ProtocolCommands.Hello("ann", "x"), .. ProtocolCommands.Initiate("SUB")],
        [.. Greeting.Create(), .. Frames(true, [.. "\u0004PING\0\0abc"u8]), .. Frames(false, [1, 65])],
        [.. Greeting.Create(), .. Frames(false, [7], new byte[MessageBytesMax - 1000])],
    ];

    protected override bool Run(byte[] input)
    {
        if (input.Length < Greeting.Length || Greeting.ProblemOf(input) is not null)
        {
            return false;
        }
        var frames = input[Greeting.Length..];
        var whole = Parse([frames], isBudgetSpent: false);
        Require(whole.SequenceEqual(Parse(Pieces(frames), false)), "the messages depend on how the input is split");
        Parse(Pieces(frames), isBudgetSpent: true);
        Require(whole.SequenceEqual(Parse(Pieces(frames), true, canWait: true)), "a wait for memory changes a message");
        return whole is [.., not null];
    }

    /// <summary>Describes each message. Null stands for faulty input.</summary>
    private static List<string?> Parse(
        IEnumerable<ReadOnlyMemory<byte>> pieces, bool isBudgetSpent, bool canWait = false)
    {
        var budget = new Budget(BudgetBytes);
        budget.Take(isBudgetSpent ? BudgetBytes : 0);
        var held = budget.Bytes;
        List<string?> messages = [];
        using (var parser = new MessageParser(MessageBytesMax, FramesMax, budget) { CanWait = canWait })
        {
            foreach (var piece in pieces)
            {
                for (var rest = piece; TryRead(parser, ref rest, out var message);)
                {
                    messages.Add(Describe(message));
                }
            }
            messages.AddRange(parser.IsFaulty ? [null] : []);
        }
        Require(budget.Bytes == held, "a closed connection still holds a part of the budget");
        return messages;
    }

    /// <summary>A message without memory leaves and returns, as it does through the disk.</summary>
    private static bool TryRead(MessageParser parser, ref ReadOnlyMemory<byte> input, out Message message)
    {
        while (!parser.TryRead(ref input, out message))
        {
            if (!parser.LacksMemory)
            {
                return false;
            }
            var received = parser.Received.ToArray();
            parser.Withdraw();
            parser.Reserve();
            parser.PutBack(received);
        }
        return true;
    }

    private static string Describe(Message message)
    {
        Require(message.Length <= MessageBytesMax && message.Count <= FramesMax, "a message exceeds its limits");
        var frames = Enumerable.Range(0, message.Count).Select(index => Convert.ToHexString(message[index].Span));
        return string.Join(
            '|', string.Join(',', frames), message.IsCommand, message.Problem, ProtocolCommands.IsError(message),
            ProtocolCommands.CredentialsOf(message), ProtocolCommands.SocketTypeOf(message),
            ProtocolCommands.PongFor(message)?.Length, ProtocolCommands.TryReadSubscription(message, out _, out _));
    }

    private static byte[] Frames(bool isCommand, params byte[][] frames)
    {
        var writer = new MessageWriter();
        foreach (var frame in frames)
        {
            writer.Frame(frame);
        }
        return writer.End(isCommand).ToArray();
    }

    private sealed class Budget(long bytesMax) : IMessageBudget
    {
        public long Bytes { get; private set; }

        public long FreeBytes => bytesMax - Bytes;

        public long Take(long bytes) => Bytes += bytes;
    }
}
