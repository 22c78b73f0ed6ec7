using System.Text;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Requests;
using Synod.Simulation.Registers.Judges;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Clients;

/// <summary>
/// Lists, counts and reads all keys through each <see cref="ScanShortcut"/>, and without one. It does not wait for
/// answers, so its requests meet each other's comparisons.
/// </summary>
internal sealed class ScanningClient(RegisterWorld world, Chance chance)
{
    private const int ScansPerWorld = 120;
    private const int ReadsPerWalk = 6;

    private readonly string[] _keys =
    [
        .. Enumerable.Range(0, world.Options.Lists).Select(KeyNames.ListAt),
        .. Enumerable.Range(0, world.Options.Values).Select(KeyNames.ValueAt),
    ];

    private int _machine;

    /// <summary>The keys that a node has counted without listing them.</summary>
    public long Counted { get; private set; }

    /// <summary>The values that a node has read from its own copy.</summary>
    public long ReadFromCopy { get; private set; }

    public void Start() =>
        world.Scheduler.After(chance.Between(TimeSpan.Zero, world.Options.Chaos * 2 / ScansPerWorld), Act);

    private void Act()
    {
        if (world.ClientsRest)
        {
            return;
        }
        if (chance.OneIn(3))
        {
            _machine = chance.Below(world.Machines.Count);
        }
        if (world.Machines[_machine].Process is { IsRunning: true } process)
        {
            ScanShortcut? shortcut = chance.Below(8) switch
            {
                < 3 => new KeyTally(),
                < 6 => new CopyWalk(),
                < 7 => new MarkedKeys(),
                _ => null,
            };
            List(new Listing(process, shortcut, new ReadWindow(world), []), from: default);
        }
        Start();
    }

    private void List(Listing listing, ReadOnlyMemory<byte> from)
    {
        var countMax = chance.Between(1, _keys.Length * 2);
        var shortcut = listing.Shortcut is KeyTally && !from.IsEmpty ? null : listing.Shortcut;
        listing.Process.Node.Submit(new Page(this, listing, from, countMax) { Shortcut = shortcut });
    }

    private void Continue(Listing listing, ReadOnlyMemory<byte>? next)
    {
        if (next is { } from)
        {
            Later(() => List(listing, from));
            return;
        }
        Array.ForEach(_keys, key => Judge(listing, key));
        for (var i = 0; i < ReadsPerWalk && listing is { Shortcut: CopyWalk walk, Keys.Count: > 0 }; i++)
        {
            var read = new Read(this, listing, chance.Pick(listing.Keys)) { Walk = walk };
            Later(() => listing.Process.Node.Submit(read));
        }
    }

    private void Later(Action step) =>
        world.Scheduler.After(chance.Between(TimeSpan.Zero, world.Options.ThinkMost), step);

    private void Judge(Listing listing, string key)
    {
        var unlisted = (listing.Shortcut as KeyTally)?.Unlisted?[KeyNames.GroupOf(Encoding.ASCII.GetBytes(key))];
        var found = listing.Keys.Count(listed => listed == key) + (unlisted?.Keys ?? 0);
        Counted += unlisted?.Keys ?? 0;
        listing.Window.Require(key, $"is found {found} times at {listing.Process.Machine}", state => found switch
        {
            0 => state is null || (listing.Shortcut is MarkedKeys && !SimulatedFunction.IsOdd(state.Payload.Span)),
            1 when unlisted is { Keys: 1 } count =>
                state is not null && count.Expiring == (state.Head.TimeToLive > 0 ? 1 : 0),
            _ => found == 1 && state is not null,
        });
    }

    private sealed record Listing(
        RegisterProcess Process, ScanShortcut? Shortcut, ReadWindow Window, List<string> Keys);

    private sealed class Page(ScanningClient client, Listing listing, ReadOnlyMemory<byte> from, int countMax)
        : ScanRequest(default, from, countMax)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next)
        {
            listing.Keys.AddRange(keys.Select(static key => Encoding.ASCII.GetString(key.Span)));
            client.Continue(listing, next);
        }

        public override void Fail(RegisterFailure failure)
        {
            // A failure says nothing about the keys.
        }
    }

    private sealed class Read(ScanningClient client, Listing listing, string key)
        : ReadRequest(Encoding.ASCII.GetBytes(key))
    {
        public override void Done(in RegisterView state)
        {
            var read = state;
            client.ReadFromCopy += Walk!.TryRead(Key) is null ? 0 : 1;
            listing.Window.Require(key, $"has version {read.Version} at {listing.Process.Machine}", chosen =>
                read.Payload is { } payload
                    ? chosen?.Head.Version == read.Version && chosen.Payload.Span.SequenceEqual(payload.Span)
                    : chosen is null);
        }

        public override void Fail(RegisterFailure failure)
        {
            // A failure says nothing about the key.
        }
    }
}
