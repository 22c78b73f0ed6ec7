using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Embedding.Proposals;

/// <summary>A state machine inside a <see cref="SynodNode"/>.</summary>
internal sealed class SynodMember(SynodNode node) : IMember
{
    private const string Name = "commands";

    private readonly Replicated<CommandCount> _commands = node.StateMachine<CommandCount>(Name);

    public static async Task<IMember> StartAsync(int member, string directory, IReadOnlyList<int> ports)
    {
        var options = new SynodNodeOptions { Name = $"n{member}", DataDirectory = directory };
        for (var i = 0; i < ports.Count; i++)
        {
            options.Members[$"n{i + 1}"] = $"http://127.0.0.1:{ports[i]}";
        }
        return new SynodMember(await SynodNode.StartAsync(options.AddStateMachine<CommandCount>(Name)));
    }

    public ValueTask<bool> LeadsAsync()
    {
        var status = node.Host!.Group(Name).Status;
        return ValueTask.FromResult(status.Leader == status.Self);
    }

    public Task ProposeAsync(byte[] command) => _commands.ExecuteAsync(command);

    /// <summary>Reads the state, with every command that was done before.</summary>
    public Task ReadAsync() => _commands.ReadAsync(static commands => commands.Count);

    public ValueTask DisposeAsync() => node.DisposeAsync();

    /// <summary>The number of commands. Their bytes are only in the log.</summary>
    private sealed class CommandCount : IStateMachine
    {
        private static readonly Nothing Applied = new();

        public ulong Count { get; private set; }

        public Slot DurableUpTo => Slot.Zero;

        public ulong EffectSum => Count;

        public byte FormatVersion => 1;

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
        {
            Count++;
            return wantOutcome ? Applied : null;
        }

        public ISnapshotCursor OpenSnapshot() => new Cursor(Count);

        public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => new Builder();

        private sealed class Nothing : Outcome
        {
            public override ReadOnlyMemory<byte> ToBytes() => default;
        }

        private sealed class Cursor(ulong count) : ISnapshotCursor
        {
            public long Written => 1;

            public bool WriteSlice(ByteWriter into, int bytesMax)
            {
                into.I64((long)count);
                return false;
            }

            public void Close()
            {
            }
        }

        private sealed class Builder : ISnapshotBuilder
        {
            private readonly CommandCount _machine = new();

            public long Taken { get; private set; }

            public string? Take(ReadOnlyMemory<byte> slice)
            {
                Taken++;
                _machine.Count = (ulong)new ByteReader(slice).I64();
                return null;
            }

            public IStateMachine? Finish() => _machine;
        }
    }
}
