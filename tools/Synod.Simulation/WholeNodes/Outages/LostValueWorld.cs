using System.Text;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Outages;

/// <summary>
/// A long value is damaged on some or all members. Restarts, restores and new members follow, and at last a client
/// replaces or deletes the key.
/// </summary>
internal sealed class LostValueWorld
{
    private const int Rounds = 2;
    private const int FillerWritesMax = 400;

    private static readonly TimeSpan SettlesWithin = TimeSpan.FromSeconds(50);

    private readonly Chance _chance;
    private readonly OperatorTools _tools;
    private readonly SortedDictionary<string, byte[]?> _values = new(StringComparer.Ordinal);

    /// <param name="seed">Decides everything.</param>
    /// <param name="deletesLostKeys">Plants a bug: a node deletes each key that it names as lost.</param>
    public LostValueWorld(ulong seed, bool deletesLostKeys = false)
    {
        _chance = new Chance(seed ^ 0x1057);
        World = new NodeWorld(seed, options: new NodeWorldOptions(seed, _chance.Fork())
        {
            Founders = seed % 2 == 0 ? 3 : 1,
            Values = new() { ValueBytesMin = 64, MemoryBytes = 16, SnapshotBytesMin = 1 },
            Journal = Worlds.RandomWorld.TinyJournal(),
            Snapshots = new() { EveryDecrees = 20, TailDecrees = 0, JournalPerSnapshotMin = 0 },
        });
        _tools = new OperatorTools(World, _chance.Fork());
        Outage = new Outage(World, _tools, _chance.Fork());
        World.Logged += (process, line) =>
        {
            FoundInJournal += line.Contains("restored from the journal", StringComparison.Ordinal) ? 1 : 0;
            if (deletesLostKeys && _values.Keys.FirstOrDefault(key => IsLossOf(key, line)) is { } lost)
            {
                World.Routines.Start(() => DeleteAsync(process.Machine, lost));
            }
        };
    }

    public NodeWorld World { get; }

    public Outage Outage { get; }

    public int FoundInJournal { get; private set; }

    public int Lost { get; private set; }

    public int AddedBesideLoss { get; private set; }

    public void Run() => World.Run(RunAsync);

    private static bool IsLossOf(string key, string line) =>
        line.Contains($"key {key} at", StringComparison.Ordinal) && line.Contains("is lost", StringComparison.Ordinal);

    private static bool IsValueFile(string name) => name.StartsWith("values-0", StringComparison.Ordinal);

    private static bool IsSegment(string name) => name.StartsWith("journal-0", StringComparison.Ordinal);

    private static List<(string Name, int At)> PlacesOf(NodeMachine member, byte[] value, Func<string, bool> isWanted)
    {
        var files = member.Disk[StoreName.Keys];
        return
        [
            .. from name in files.Names.Where(isWanted)
               let at = files.Snapshot(name).AsSpan().IndexOf(value)
               where at >= 0
               select (name, at),
        ];
    }

    private static async Task<bool> DeleteAsync(NodeMachine member, string key) =>
        Outage.Find(member, StoreName.Keys) is { } keys
        && await PlainWrites.CommandAsync(keys, w => w.DeleteRange(new() { Key = Encoding.ASCII.GetBytes(key) }))
            is DeleteOutcome;

    private static async Task<Reading?> ReadAsync(NodeMachine member, string key)
    {
        if (Outage.Find(member, StoreName.Keys) is not { } keys)
        {
            return null;
        }
        var end = new TaskCompletionSource<Reading?>();
        keys.Log!.Submit(new Get(key, end));
        return await NodeClients.AwaitAsync(keys.Process, end.Task);
    }

    private static bool IsNamedBy(NodeMachine member, string key) => member.Process is { IsServing: true } process
        && process.Life.Checkup.Findings.Any(finding => finding.Check == "value_lost"
            && finding.Problem.Contains(key, StringComparison.Ordinal));

    private async Task RunAsync()
    {
        World.Clients.Rest = true; // The operator asks for their progress, but a restore would lose their writes.
        World.Clients.Start(StoreName.Keys);
        await _tools.FoundAsync();
        for (var round = 0; round < Rounds; round++)
        {
            var key = $"fragile-{round}";
            await PutAsync($"before-{round}");
            await PutAsync(key);
            await PutAsync($"after-{round}");
            var hasCopy = await DamageAsync(key);
            var isLost = await JudgeAsync(key, hasCopy);
            Lost += isLost ? 1 : 0;
            for (var left = 2; left > 0; left--)
            {
                await DisturbAsync(isLost);
                isLost = await JudgeAsync(key, hasCopy: !isLost);
            }
            await ReplaceAsync(key);
            await JudgeAsync(key, hasCopy: true);
        }
    }

    /// <returns>Whether a journal or a file of values still has the value.</returns>
    private async Task<bool> DamageAsync(string key)
    {
        var value = _values[key]!;
        for (var left = _chance.OneIn(3) ? 6 : FillerWritesMax; left > 0 && IsAnywhere(IsSegment); left--)
        {
            await PutAsync("filler");
        }
        await World.Routines.DelayAsync(3000);
        await Outage.StopAsync();
        foreach (var member in _tools.Shuffled().Skip(_tools.Members.Count > 1 && _chance.OneIn(4) ? 1 : 0))
        {
            member.Disk.IsSuspect = true;
            foreach (var (name, at) in PlacesOf(member, value, IsValueFile))
            {
                member.Disk[StoreName.Keys].Rot(name, at + _chance.Below(value.Length), bits: 1);
            }
        }
        await Outage.RestartAsync(500);
        return IsAnywhere(IsSegment) || IsAnywhere(IsValueFile);

        bool IsAnywhere(Func<string, bool> isWanted) =>
            _tools.Members.Exists(member => PlacesOf(member, value, isWanted).Count > 0);
    }

    private async Task DisturbAsync(bool isLost)
    {
        var kind = _chance.Below(3);
        if (kind == 0 && _tools.Members.Count < 4)
        {
            await _tools.ReadyAsync(await _tools.AddAsync());
            AddedBesideLoss += isLost ? 1 : 0;
            return;
        }
        var backup = kind == 1 ? await Outage.BackUpAsync() : null;
        await Outage.StopAsync();
        await (backup is null ? Outage.RestartAsync(500) : Outage.RestoreAsync(backup));
    }

    private async Task ReplaceAsync(string key)
    {
        if (_chance.OneIn(2))
        {
            await PutAsync(key);
            return;
        }
        await _tools.RetryAsync($"{key} cannot be deleted", () => DeleteAsync(_chance.Pick(_tools.Members), key));
        _values[key] = null;
    }

    private async Task PutAsync(string key)
    {
        var value = new byte[_chance.Between(100, 600)];
        for (var at = 0; at < value.Length; at++)
        {
            value[at] = (byte)_chance.Next();
        }
        await _tools.RetryAsync($"{key} cannot be written", async () =>
            Outage.Find(_chance.Pick(_tools.Members), StoreName.Keys) is { } keys
            && await PlainWrites.WriteAsync(keys, key, value));
        _values[key] = value;
    }

    /// <summary>Reads all keys at each member, until it has the value or says that it is lost.</summary>
    /// <returns>Whether the key stays without a value.</returns>
    private async Task<bool> JudgeAsync(string damaged, bool hasCopy)
    {
        var isLost = false;
        foreach (var (member, key) in _tools.Members.SelectMany(member => _values.Keys.Select(key => (member, key))))
        {
            var mayBeLost = key == damaged && !hasCopy;
            var reading = await SettleAsync(member, key, mayBeLost);
            if (reading is null || (reading.IsLost && !mayBeLost))
            {
                World.Verdicts.Add("repair", $"{key} has a sound copy or is lost, but {member} shows neither");
            }
            else if (!reading.IsLost && reading.Text != Reading.TextOf(_values[key]))
            {
                World.Verdicts.Add("no deletion", $"{key} is {(reading.Text is null ? "gone" : "wrong")} at {member}");
            }
            else if (key == damaged && !await World.Routines.UntilAsync(
                TimeSpan.FromSeconds(20), () => IsNamedBy(member, key) == reading.IsLost))
            {
                World.Verdicts.Add("finding", $"the check at {member} is wrong about {key} (lost: {reading.IsLost})");
            }
            isLost |= reading is { IsLost: true };
        }
        return isLost;
    }

    private async Task<Reading?> SettleAsync(NodeMachine member, string key, bool mayBeLost)
    {
        Reading? reading = null;
        for (var end = World.Scheduler.Now + SettlesWithin; World.Scheduler.Now < end;)
        {
            reading = await ReadAsync(member, key);
            if (reading is not null && (!reading.IsLost || mayBeLost))
            {
                break;
            }
            await World.Routines.DelayAsync(200);
        }
        return reading;
    }

    /// <param name="Text">The value; null if the key is missing.</param>
    /// <param name="IsLost">Whether the read has failed for good.</param>
    private sealed record Reading(string? Text, bool IsLost = false)
    {
        public static string? TextOf(byte[]? value) => value is null ? null : Convert.ToHexString(value);
    }

    private sealed class Get(string key, TaskCompletionSource<Reading?> end) : QueryRequest(linearizable: true)
    {
        public override void Run(IStateMachine state)
        {
            var found = default(OneValue);
            ((OrderedStore)state).Range(new RangeQuery { Key = Encoding.ASCII.GetBytes(key) }, ref found);
            end.SetResult(new Reading(Reading.TextOf(found.Value)));
        }

        public override void Fail(Failure failure) =>
            end.SetResult(failure == Failure.ValueLost ? new Reading(null, IsLost: true) : null);
    }

    private struct OneValue : IKeyValueSink
    {
        public byte[]? Value { get; private set; }

        public void Take(in KeyValueView keyValue) => Value = keyValue.Value.ToArray();
    }
}
