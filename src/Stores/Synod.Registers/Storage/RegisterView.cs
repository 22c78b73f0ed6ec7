using Synod.Paxos;

namespace Synod.Registers.Storage;

/// <summary>A register in the memory of its <see cref="RegisterTable"/>. Any change of the table invalidates
/// it.</summary>
internal readonly ref struct RegisterView(
    ReadOnlySpan<byte> key, Ballot promised, Ballot accepted, ReadOnlySpan<byte> value)
{
    public ReadOnlySpan<byte> Key { get; } = key;

    public Ballot Promised { get; } = promised;

    /// <summary>The ballot of the value, or <see cref="Ballot.None"/> if there is no value.</summary>
    public Ballot Accepted { get; } = accepted;

    public ReadOnlySpan<byte> Value { get; } = value;
}
