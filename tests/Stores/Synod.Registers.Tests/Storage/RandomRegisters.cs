using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Storage;

namespace Synod.Registers.Tests.Storage;

/// <summary>Keys and states for random runs, and the comparison of a table with its model.</summary>
internal static class RandomRegisters
{
    public static IComparer<byte[]> KeyOrder { get; } =
        Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>A key of few different bytes, often with a common prefix; sometimes the empty key.</summary>
    public static byte[] Key(Random random, int endBytesMax = 6)
    {
        var key = new byte[random.Next(endBytesMax + 1)];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = random.Next(4) switch { 0 => 0, 1 => 1, 2 => 254, _ => 255 };
        }
        return random.Next(3) == 0 ? key : [.. "locks/tenant/"u8, .. key];
    }

    /// <summary>A state whose ballots grow with <paramref name="round"/>.</summary>
    public static RegisterState State(Random random, ulong round, int valueBytesMax = 2000)
    {
        var node = new NodeId((uint)random.Next(1, 4));
        var promised = new Ballot(round, node, 1);
        if (random.Next(4) == 0)
        {
            return new RegisterState(promised, Ballot.None, null);
        }
        var value = new byte[random.Next(20) == 0 ? random.Next(valueBytesMax) : random.Next(80)];
        random.NextBytes(value);
        return new RegisterState(promised, random.Next(2) == 0 ? promised : new Ballot(1, node, 1), new Value(value));
    }

    public static void AssertEqual(IEnumerable<KeyValuePair<byte[], RegisterState>> expected, RegisterTable actual)
    {
        ReadOnlyMemory<byte> last = default;
        var inclusive = true;
        foreach (var (key, state) in expected)
        {
            Assert.True(actual.TryNext(last.Span, inclusive, out last, out var found));
            Assert.Equal(key, last.ToArray());
            Assert.Equal(state, found);
            inclusive = false;
        }
        Assert.False(actual.TryNext(last.Span, inclusive, out _, out _));
    }
}
