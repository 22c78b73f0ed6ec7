using System.Buffers;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>Runs a command, script or transaction on this node, while the node holds all its registers.</summary>
internal class ComputeCall(RegisterList list, int database, Command change, bool isReadOnly)
    : ComputeRequest(list.Registers)
{
    private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ReadOnlyMemory<byte> _outcome;

    /// <summary>
    /// Whether an attempt has used up its budget. The next one keeps that outcome. Otherwise a waiting peer could abort
    /// each attempt, because this node is silent while it computes.
    /// </summary>
    private bool _hasExceeded;

    /// <summary>The outcome, which can be an error.</summary>
    public Task<ReadOnlyMemory<byte>> Ended => _ended.Task;

    public override bool IsReadOnly => isReadOnly;

    public override bool ReadsTimeToLive { get; } = new RedisChanges().ReadsTimeToLive(change.Bytes);

    public static ReadOnlyMemory<byte> ErrorOf(string text) => Encoding.UTF8.GetBytes($"-{text}\r\n");

    public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
    {
        if (_hasExceeded)
        {
            return null;
        }
        if (list.Watched.Where((watched, i) => watched?.IsUnchanged(states[i].Version) == false).Any())
        {
            var output = new ArrayBufferWriter<byte>();
            new ReplyWriter(output) { Protocol = change.Arguments.Protocol }.NullArray();
            _outcome = output.WrittenMemory;
            return null;
        }
        var edits = new KeyEdits(database, Keys, states, change.Arguments.Now, isLong: this is LongCall);
        if (isReadOnly)
        {
            Array.ForEach(edits.All, static edit => edit.SetSeed((ulong)Random.Shared.NextInt64()));
        }
        var isDone = RedisChanges.TryRun(
            edits.Whole, change.Arguments, new AnswerBuffer(RespLimits.AnswerBytesMax), out _outcome);
        _hasExceeded = !isDone && edits.Whole.Work.Left < 0;
        return isDone ? Array.ConvertAll(edits.All, static edit => edit.Result(default)) : null;
    }

    public override void Done() => _ended.SetResult(_outcome);

    public override void Fail(RegisterFailure failure) =>
        _ended.SetResult(ErrorOf(isReadOnly ? FailureText.OfRead(failure) : FailureText.OfChange(failure)));
}
