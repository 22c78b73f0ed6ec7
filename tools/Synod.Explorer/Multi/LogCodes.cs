using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>Encodes the decrees and acceptances of a small log as numbers.</summary>
internal static class LogCodes
{
    public const byte NoOp = 1;
    public const byte Change = 254;
    public const byte Unknown = 255;
    public const int CommandsMax = 8;

    private const byte FirstCommand = 2;

    /// <summary>The command number <paramref name="count"/> of a node's clients.</summary>
    public static Value Command(int place, int count) =>
        Value.FromText($"{(char)('a' + place)}{(char)('1' + count)}");

    /// <summary>The code of a decree. Each command of each node has its own code.</summary>
    public static byte Of(in Decree decree)
    {
        if (decree == Decree.NoOp)
        {
            return NoOp;
        }
        var text = decree.Value.Span;
        return decree.Kind == DecreeKind.Command && text.Length == 2
            ? (byte)(FirstCommand + ((text[0] - 'a') * CommandsMax) + (text[1] - '1'))
            : decree.Kind == DecreeKind.Configuration ? Change : Unknown;
    }

    /// <summary>The node and the number of a command; (-1, 0) for other decrees.</summary>
    public static (int Place, int Count) CommandOf(byte code) =>
        code is NoOp or Change or Unknown
            ? (-1, 0)
            : ((code - FirstCommand) / CommandsMax, (code - FirstCommand) % CommandsMax);

    /// <summary>
    /// Encodes a durable acceptance: the slot, the ballot (two bytes), the decree and the node. Acceptances of one slot
    /// and ballot are therefore adjacent.
    /// </summary>
    public static ulong Acceptance(in StateRecord record, int place)
    {
        Check.That(record.Ballot.Round <= 255 && record.Ballot.Node.Number <= 255);
        return (record.Slot.Number << 32) | (record.Ballot.Round << 24) | ((ulong)record.Ballot.Node.Number << 16)
            | ((ulong)Of(record.Decree) << 8) | (uint)place;
    }

    public static int SlotOf(ulong acceptance) => (int)(acceptance >> 32);

    public static ulong SlotAndBallotOf(ulong acceptance) => acceptance >> 16;

    public static byte DecreeOf(ulong acceptance) => (byte)(acceptance >> 8);

    public static int PlaceOf(ulong acceptance) => (byte)acceptance;
}
