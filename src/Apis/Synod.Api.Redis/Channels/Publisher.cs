using System.Diagnostics;
using System.Globalization;
using System.Text;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Node.Stores.Registers.Relay;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Channels;

/// <summary>Sends the messages of this node's clients to all members.</summary>
internal sealed class Publisher
{
    public const string SlowChannel =
        "a channel takes too long to compare with the patterns of subscribers; use a shorter name";

    /// <summary>Twice what the relay sends at once, so that it never runs dry.</summary>
    private const int WaitingBytesMax = 2 << 20;

    /// <summary>The memory of a waiting message beside its bytes.</summary>
    private const int MessageBytes = 512;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);

    private readonly MemberMessages _members;

    /// <summary>When a command first found no majority since it was lost; otherwise 0.</summary>
    private long _missingSince;
    private long _waitingBytes;

    public Publisher(MemberMessages members)
    {
        _members = members;
        members.HasMissed += () => Volatile.Write(ref _missingSince, 0);
    }

    public bool HasMajority => _members.View.HasMajority;

    /// <summary>Whether so many messages wait that each connection may add only one at a time.</summary>
    public bool IsBusy => Volatile.Read(ref _waitingBytes) > WaitingBytesMax;

    public static void WriteCount(RelayResult result, ReplyWriter reply)
    {
        if (result.HasMajority)
        {
            reply.Integer(Subscriptions.Sum(result, 0));
            return;
        }
        reply.Error(FailureText.OfChange(result.WasSent ? RegisterFailure.Unknown : RegisterFailure.TooManyRequests));
    }

    /// <summary>Waits until a majority answers. Returns false if it does not in time.</summary>
    /// <param name="isTimeShared">Whether earlier waits count. Otherwise each command of a pipeline would wait.</param>
    public async ValueTask<bool> WaitForMajorityAsync(bool isTimeShared)
    {
        for (var began = Stopwatch.GetTimestamp(); !HasMajority;)
        {
            var earlier = Interlocked.CompareExchange(ref _missingSince, began, 0);
            if (Stopwatch.GetElapsedTime(isTimeShared && earlier != 0 ? earlier : began) > PromptRegisters.DelayMax)
            {
                return false;
            }
            await Task.Delay(CheckInterval).ConfigureAwait(false);
        }
        Volatile.Write(ref _missingSince, 0);
        return true;
    }

    /// <summary>
    /// Whether the message may be sent. A member that cannot compare it with a pattern would drop innocent subscribers.
    /// </summary>
    public async ValueTask<bool> CanCompareAsync(Publication message) => !message.NeedsCheck || Subscriptions.Sum(
        await _members.SendAsync(MemberMessage.CheckChannel, message.Channel).ConfigureAwait(false), 0) == 0;

    /// <summary>Messages leave in the order of the calls.</summary>
    public async Task<RelayResult> SendAsync(Publication message)
    {
        var bytes = MessageBytes + message.Channel.Length + message.Payload.Length;
        Interlocked.Add(ref _waitingBytes, bytes);
        try
        {
            return await _members
                .SendAsync(MemberMessage.Publish, (byte[])[(byte)message.Kind], message.Channel, message.Payload)
                .ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    /// <summary>Sends the messages of a chosen change, and writes its answer.</summary>
    public async ValueTask CompleteAsync(ReadOnlyMemory<byte> outcome, ReplyWriter reply)
    {
        var (answer, publications) = Publication.FromOutcome(outcome);
        foreach (var publication in publications)
        {
            if (!await CanCompareAsync(publication).ConfigureAwait(false))
            {
                reply.Error($"PARTIAL the change was made, but its messages were not sent, because {SlowChannel}");
                return;
            }
        }
        var results = await Task.WhenAll(publications.ConvertAll(SendAsync)).ConfigureAwait(false);
        if (!Array.TrueForAll(results, static result => result.HasMajority))
        {
            reply.Error("PARTIAL the change was made, but its messages may not have been sent");
            return;
        }
        var written = 0;
        foreach (var (publication, result) in publications.Zip(results).Where(static pair => pair.First.CountAt >= 0))
        {
            reply.Raw(answer.Span[written..publication.CountAt]);
            reply.Raw(Encoding.ASCII.GetBytes(Subscriptions.Sum(result, 0).ToString(CultureInfo.InvariantCulture)));
            written = publication.CountAt + 1;
        }
        reply.Raw(answer.Span[written..]);
    }
}
