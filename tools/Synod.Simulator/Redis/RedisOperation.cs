using System.Text;
using Synod.Paxos;
using Synod.Simulation.Registers.Transactions;

namespace Synod.Simulator.Redis;

/// <summary>How the accesses of an operation become commands.</summary>
internal enum RedisForm
{
    /// <summary>One command: APPEND, GET, MGET, SET or DEL.</summary>
    Plain,
    Script,

    /// <summary>A plain command for each access, between MULTI and EXEC.</summary>
    Multi,

    /// <summary>A script for all accesses, between MULTI and EXEC.</summary>
    ScriptInMulti,
}

/// <summary>What WATCH has named, and what the client has read after it.</summary>
/// <param name="Key">The key.</param>
/// <param name="CalledAt">When the client sent WATCH.</param>
/// <param name="AnsweredAt">When the client had its answer.</param>
/// <param name="Value">The answer to a GET after the WATCH; null if the client has sent none.</param>
internal sealed record Watch(string Key, Instant CalledAt, Instant AnsweredAt, RespReply? Value);

/// <summary>
/// Commands that take effect at one moment. A list is a string to which each operation appends its number. A flag is a
/// key that is set, deleted and expires.
/// </summary>
internal sealed class RedisOperation(TransactionOperation record, RedisForm form, Access[] accesses)
{
    public const int EntryBytes = sizeof(uint);

    /// <summary>Runs the command that <c>ARGV</c> names for each key, and returns all answers.</summary>
    private const string Script = "local r = {} for i, k in ipairs(KEYS) do local c = ARGV[i + 1] "
        + "if c == 'GET' or c == 'DEL' then r[i] = redis.call(c, k) else r[i] = redis.call(c, k, ARGV[1]) end "
        + "end return r";

    /// <summary>The times and the ending, and the accesses to lists for the <see cref="CycleJudge"/>.</summary>
    public TransactionOperation Record => record;

    public RedisForm Form => form;

    /// <summary>The accesses to lists and flags, each with another key.</summary>
    public Access[] Accesses => accesses;

    public IReadOnlyList<Watch> Watches { get; init; } = [];

    /// <summary>The answer for each access, if the operation is done.</summary>
    public RespReply[] Answers { get; set; } = [];

    /// <summary>Whether EXEC has reported a change of a watched key.</summary>
    public bool HasConflict { get; set; }

    public bool IsTransaction => form is RedisForm.Multi or RedisForm.ScriptInMulti;

    private string Entry => Encoding.Latin1.GetString(BitConverter.GetBytes((uint)record.Number));

    public string[][] Commands() => form switch
    {
        RedisForm.Plain when accesses is [var only] => [CommandOf(only)],
        RedisForm.Plain => [["MGET", .. accesses.Select(static access => access.Key)]],
        RedisForm.Script => [Eval()],
        RedisForm.Multi => [["MULTI"], .. accesses.Select(CommandOf), ["EXEC"]],
        _ => [["MULTI"], Eval(), ["EXEC"]],
    };

    /// <summary>Splits the answer to the last command.</summary>
    public RespReply[]? AnswersIn(RespReply last) => form switch
    {
        RedisForm.Plain when accesses.Length == 1 => [last],
        RedisForm.ScriptInMulti => last.Items?[0].Items,
        _ => last.Items,
    };

    public override string ToString() =>
        $"#{record.Number} {record.Ending} {form} at {record.Process.Machine}, "
        + $"{record.CalledAt.Nanoseconds / 1_000_000} to {record.EndedAt.Nanoseconds / 1_000_000} ms: "
        + string.Concat(Watches.Select(static watch => $"WATCH {watch.Key} {watch.Value}, "))
        + string.Join(", ", accesses.Select((each, i) => $"{each.Kind} {each.Key} {Answers.ElementAtOrDefault(i)}"));

    private string[] CommandOf(Access access) => access.Kind switch
    {
        AccessKind.Read => ["GET", access.Key],
        AccessKind.Append => ["APPEND", access.Key, Entry],
        AccessKind.Delete => ["DEL", access.Key],
        _ when access.TimeToLive > 0 => ["SET", access.Key, Entry, "PX", $"{access.TimeToLive}"],
        _ => ["SET", access.Key, Entry],
    };

    private string[] Eval() =>
    [
        Array.TrueForAll(accesses, static access => access.Kind == AccessKind.Read) ? "EVAL_RO" : "EVAL",
        Script, $"{accesses.Length}", .. accesses.Select(static access => access.Key),
        Entry, .. accesses.Select(access => CommandOf(access)[0]),
    ];
}
