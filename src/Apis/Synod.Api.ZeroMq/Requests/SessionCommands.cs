using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>
/// Opens and closes the sessions of clients. A change with a session can be sent again through any server: it runs only
/// once, and the answer is the same.
/// </summary>
internal sealed class SessionCommands(StoreCalls calls)
{
    /// <summary>After so many rounds in which others have taken the room, the client must ask again.</summary>
    private const int RoundsMax = 16;

    /// <summary>Only users get an entry, and the cluster limits their number.</summary>
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _opening = new(StringComparer.Ordinal);

    public IEnumerable<Command> All =>
    [
        new("open", "", 0, 0, request => _ = OpenAsync(request)),
        new("close", "", 0, 0, Close),
        new("origin", "", 0, 0, request => request.Done(Updates.Topic.OriginOf(calls.Node))),
    ];

    /// <summary>A user first makes room, because a full table would replace the session of another user.</summary>
    private async Task OpenAsync(Request request)
    {
        var turns = request.Caller.IsAnonymous
            ? null
            : _opening.GetOrAdd(request.Caller.Name, static _ => new SemaphoreSlim(KeyValueNode.OpeningSessionsMax));
        await (turns?.WaitAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        var open = new Open { Caller = request.Caller };
        // Requests of closed connections must not take turns, because nothing else limits their number.
        if (request.IsAbandoned || (turns is not null && !await TryMakeRoomAsync().ConfigureAwait(false)))
        {
            open.Fail(Failure.TooManyRequests);
        }
        else
        {
            calls.Node.Node.Submit(open);
        }
        var (session, failure) = await open.Ended.Task.ConfigureAwait(false);
        turns?.Release();
        if (failure is not null)
        {
            request.Fail(failure.Value);
            return;
        }
        var answer = request.BeginDone();
        answer.Frame(Encoding.ASCII.GetBytes(request.Masked(session).ToString(CultureInfo.InvariantCulture)));
        request.End(answer);
    }

    private async Task<bool> TryMakeRoomAsync()
    {
        var (node, failure) = (calls.Node, default(Failure?));
        for (var round = 0; round < RoundsMax && failure is null; round++)
        {
            (var excess, failure) = await node.Node.QueryAsync(linearizable: true, _ => node.FindExcessSessions())
                .ConfigureAwait(false);
            if (excess is [])
            {
                return true;
            }
            failure ??= (await Task.WhenAll(excess.Select(CloseAsync)).ConfigureAwait(false)).Max();
        }
        return false;
    }

    private void Close(Request request)
    {
        var client = request.Client ?? throw new BadRequestException("close needs the session in the second frame");
        calls.Node.Node.Submit(new CloseSession(client.Session, () => request.Done(), request.Fail));
    }

    private Task<Failure?> CloseAsync(ulong session)
    {
        var ended = new TaskCompletionSource<Failure?>(TaskCreationOptions.RunContinuationsAsynchronously);
        calls.Node.Node.Submit(new CloseSession(session, () => ended.SetResult(null), why => ended.SetResult(why)));
        return ended.Task;
    }

    private sealed class Open : OpenClientSessionRequest
    {
        public TaskCompletionSource<NodeAnswer<ulong>> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Opened(ulong session) => Ended.SetResult(new(session, null));

        public override void Fail(Failure failure) => Ended.SetResult(new(0, failure));
    }

    private sealed class CloseSession(ulong session, Action closed, Action<Failure> fail)
        : CloseClientSessionRequest(session)
    {
        public override void Closed() => closed();

        public override void Fail(Failure failure) => fail(failure);
    }
}
