using System.Diagnostics;
using Synod.Api.Zeo.Protocol;
using Synod.Hosting.Serving;

namespace Synod.Api.Zeo.Connections;

/// <summary>Pairs the requests of one connection with their answers, for the request metrics.</summary>
/// <param name="metrics">The metrics.</param>
/// <param name="login">Names the user.</param>
/// <param name="openMax">Above this number, the oldest request counts as given up.</param>
internal sealed class OpenRequests(RequestMetrics metrics, ClientLogin login, int openMax)
{
    private readonly Lock _gate = new();
    private readonly List<(ReadOnlyMemory<byte> Id, long Began)> _open = [];

    private string User => login.Caller.Name;

    /// <summary>Counts the bytes of a message from the client.</summary>
    public void Received(int bytes) => metrics.Received(User, bytes);

    /// <summary>Notes a request. One that wants no answer has ended.</summary>
    public void Begin(in ZeoRequest request)
    {
        if (!request.WantsAnswer)
        {
            metrics.Ended(User, RequestResult.Ok, Stopwatch.GetTimestamp());
            return;
        }
        lock (_gate)
        {
            if (_open.Count == openMax)
            {
                End(0, RequestResult.ClientError);
            }
            _open.Add((request.Id, Stopwatch.GetTimestamp()));
        }
    }

    /// <summary>Counts a message to the client, and ends the request that it answers.</summary>
    public void Sending(byte[] message)
    {
        metrics.Sent(User, message.Length);
        lock (_gate)
        {
            for (var i = 0; i < _open.Count; i++)
            {
                if (ZeoMessage.IsAnswerTo(_open[i].Id.Span, message, out var isError))
                {
                    End(i, isError ? RequestResult.ClientError : RequestResult.Ok);
                    return;
                }
            }
        }
    }

    /// <summary>Ends the requests that get no answer, because the connection is closed.</summary>
    public void EndAll(RequestResult result)
    {
        lock (_gate)
        {
            _open.ForEach(request => metrics.Ended(User, result, request.Began));
            _open.Clear();
        }
    }

    private void End(int index, RequestResult result)
    {
        metrics.Ended(User, result, _open[index].Began);
        _open.RemoveAt(index);
    }
}
