using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Holds back the journal of registers until the data directory has format 5, once a record needs that. Otherwise
/// the release 0.1.0 could start with records that it cannot read.
/// </summary>
/// <param name="needsFormat">Whether a payload needs it.</param>
/// <param name="requireFormat">Requests that format, and returns whether it is durable.</param>
internal sealed class FormatGate(Func<ReadOnlySpan<byte>, bool> needsFormat, Func<bool> requireFormat) : IStorageGate
{
    public static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(2);

    public bool IsClosed { get; private set; }

    public void Inspect(ReadOnlySpan<byte> payload) =>
        IsClosed |= needsFormat(payload) && !requireFormat();

    /// <summary>Call it before each turn of the core.</summary>
    public void Poll() => IsClosed = IsClosed && !requireFormat();
}
