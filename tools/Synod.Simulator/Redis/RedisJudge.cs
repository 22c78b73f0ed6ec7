using System.Text;
using Synod.Paxos;
using Synod.Registers;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Transactions;

namespace Synod.Simulator.Redis;

/// <summary>Judges the history of a <see cref="RedisWorld"/>. Its last operation has read all lists.</summary>
internal sealed class RedisJudge(RedisWorld world)
{
    private readonly Dictionary<string, string> _lastLists = world.Lists.Zip(world.History[^1].Answers)
        .ToDictionary(static pair => pair.First, static pair => pair.Second.Text ?? "");

    public void Judge()
    {
        foreach (var operation in world.History)
        {
            if (operation.Record.Ending == Ending.Done)
            {
                TakeLists(operation);
                JudgeCommit(operation);
            }
            else if (operation.HasConflict)
            {
                JudgeConflict(operation);
            }
            else if (operation.Record.Ending == Ending.Unknown && HasAppended(operation))
            {
                world.Reach(operation.IsTransaction ? RedisSituation.UnknownExecDone : RedisSituation.UnknownDone);
            }
        }
        CycleJudge.Judge(world.Registers.Verdicts, [.. world.History.Select(static operation => operation.Record)]);
    }

    /// <summary>Whether the answers show that an operation has changed a key.</summary>
    private static bool HasChanged(RedisOperation operation, string key) =>
        operation.Accesses.Zip(operation.Answers).Any(pair => pair.First.Key == key
            && pair.First.Kind != AccessKind.Read && pair.Second is not { Type: ':', Text: "0" });

    private bool HasAppended(RedisOperation operation) => operation.Record.Accesses.Any(access =>
        world.History[^1].Answers[world.Lists.IndexOf(access.Key)].Text is { } list
        && Encoding.Latin1.GetBytes(list).Chunk(RedisOperation.EntryBytes)
            .Any(entry => BitConverter.ToUInt32(entry) == operation.Record.Number));

    /// <summary>Gives each access the list that it has found. Lists only grow, so a length names the content.</summary>
    private void TakeLists(RedisOperation operation)
    {
        foreach (var access in operation.Record.Accesses)
        {
            var last = _lastLists[access.Key];
            var index = Array.IndexOf(operation.Accesses, access);
            var answer = index >= 0 ? operation.Answers[index] : null;
            var watched = operation.Watches.FirstOrDefault(watch => watch.Key == access.Key)?.Value;
            var found = access.Kind == AccessKind.Append
                ? last[..Math.Clamp(answer!.Number - RedisOperation.EntryBytes, 0, last.Length)]
                : (answer ?? watched)!.Text ?? "";
            world.Require(
                last.StartsWith(found, StringComparison.Ordinal), "transactions",
                () => $"{access.Key} has lost what was found by {operation}");
            world.Require(
                watched is null || found == (watched.Text ?? ""), "watch",
                () => $"EXEC has committed although {access.Key} had changed since its WATCH: {operation}");
            access.Take(default(RegisterView) with { Payload = Encoding.Latin1.GetBytes(found) });
        }
    }

    private void JudgeCommit(RedisOperation operation)
    {
        foreach (var watch in operation.Watches)
        {
            var change = ChangesDuring(watch, operation).FirstOrDefault();
            world.Require(change is null, "watch", () => $"{operation} has missed {change}");
            world.Reach(RedisSituation.WatchCommitted);
        }
    }

    /// <summary>A conflict needs a cause. Only a key that is missing or expires can have one without a write.</summary>
    private void JudgeConflict(RedisOperation operation)
    {
        world.Require(
            operation.Watches.Any(watch => watch.Value?.Text is null || world.Flags.Contains(watch.Key)
                || world.History.Exists(other => MayChange(other, watch, operation.Record.EndedAt))),
            "watch", () => $"no write explains the conflict of {operation}");
        if (operation.Watches is [{ Value.Text: null } only]
            && ChangesDuring(only, operation).LastOrDefault() is { Accesses: [{ Kind: AccessKind.Delete }] } deletion
            && operation.Record.CalledAt - deletion.Record.EndedAt > 2 * world.Registers.Options.Registers.RemoveAfter)
        {
            world.Reach(RedisSituation.WatchOutlastsTombstone);
        }
    }

    /// <summary>The changes of a watched key that certainly lie between the WATCH and the EXEC.</summary>
    private IEnumerable<RedisOperation> ChangesDuring(Watch watch, RedisOperation exec) => world.History.Where(other =>
        other.Record.CalledAt > watch.AnsweredAt && other.Record.EndedAt < exec.Record.CalledAt
        && HasChanged(other, watch.Key));

    private static bool MayChange(RedisOperation other, Watch watch, Instant until) =>
        other.Record.CalledAt <= until
        && (other.Record.Ending == Ending.Unknown
            || (other.Record.Ending == Ending.Done && other.Record.EndedAt >= watch.CalledAt))
        && Array.Exists(other.Accesses, access => access.Key == watch.Key && access.Kind != AccessKind.Read);
}
