using System.Text;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Registers.Nodes;

namespace Synod.Simulation.Registers.Transactions;

internal enum AccessKind : byte
{
    Read,
    Append,
    Put,
    Delete,
}

/// <summary>What an operation does with one key, and what it has found there.</summary>
internal sealed record Access(string Key, AccessKind Kind, int TimeToLive = 0)
{
    public bool IsOfList => Key[0] == KeyNames.List;

    public ReadOnlyMemory<byte> KeyBytes => Encoding.ASCII.GetBytes(Key);

    /// <summary>The operations whose numbers the payload had: one for a value, all appended ones for a list.</summary>
    public ulong[] Found { get; private set; } = [];

    public ulong Version { get; private set; }

    public ulong NextVersion { get; private set; }

    public byte[] Encode(ulong number) =>
        [(byte)Kind, .. BitConverter.GetBytes((uint)number), .. BitConverter.GetBytes(TimeToLive)];

    public void Take(in RegisterView state) =>
        (Found, Version, NextVersion) = (SimulatedFunction.EntriesOf(state.Payload), state.Version, state.NextVersion);

    public void Take(ReadOnlyMemory<byte> outcome)
    {
        var reader = new ByteReader(outcome);
        Take(new RegisterView(
            Version: reader.U64(), NextVersion: reader.U64(), Payload: reader.Bytes(), TimeToLive: null));
    }

    public override string ToString() =>
        $"{Kind} {Key} (found {Found.Length}, last #{Found.LastOrDefault()}, v{Version}, next v{NextVersion})";
}

/// <summary>A request of a client on one key or on several.</summary>
internal sealed class TransactionOperation(ulong number, Access[] accesses, RegisterProcess process, Instant calledAt)
{
    public ulong Number => number;

    public Access[] Accesses => accesses;

    public RegisterProcess Process => process;

    public Instant CalledAt => calledAt;

    public Instant EndedAt { get; set; } = Instant.Never;

    public Ending Ending { get; set; } = Ending.Unknown;

    public int Endings { get; set; }

    /// <summary>An operation that must take effect earlier, although the two overlap in time.</summary>
    public TransactionOperation? Follows { get; set; }

    /// <summary>Whether it is one key of a scan. A key that the scan has not listed has no version.</summary>
    public bool IsOfScan { get; init; }

    public override string ToString() =>
        $"#{number} {Ending} at {process.Machine}, {calledAt} to {EndedAt}: {string.Join<Access>(", ", accesses)}";
}

/// <summary>Interprets an <see cref="Access"/>. Each outcome is the state before the change.</summary>
internal sealed class AccessFunction : IChangeFunction, IRegisterClasses
{
    /// <summary>The lists of commit records get a group that no key of a client has.</summary>
    public byte GroupOf(ReadOnlySpan<byte> key) => key[0] == byte.MaxValue ? byte.MaxValue : KeyNames.GroupOf(key);

    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        var (kind, timeToLive) = ((AccessKind)change[0], BitConverter.ToInt32(change[5..]));
        var outcome = new ByteWriter(64);
        outcome.U64(current.Version);
        outcome.U64(current.NextVersion);
        outcome.Bytes(current.Payload.GetValueOrDefault().Span);
        byte[] payload =
            [.. kind == AccessKind.Append ? current.Payload.GetValueOrDefault().Span : [], .. change[1..5]];
        return new ChangeResult
        {
            Writes = kind != AccessKind.Read,
            Payload = kind == AccessKind.Delete ? default(ReadOnlyMemory<byte>?) : payload,
            Expiry = timeToLive > 0 ? ExpiryChange.Set : ExpiryChange.Clear,
            TimeToLive = TimeSpan.FromMilliseconds(timeToLive),
            Outcome = outcome.Memory,
        };
    }

    public bool ReadsTimeToLive(ReadOnlySpan<byte> change) => change[1] % 4 == 0;
}
