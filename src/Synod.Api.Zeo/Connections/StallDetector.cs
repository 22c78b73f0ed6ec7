namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Decides when a client has kept scarce memory for too long. It counts checks instead of reading a clock, so a pause
/// of this process does not count against the client.
/// </summary>
internal sealed class StallDetector(ConnectionInput input, ConnectionOutbox outbox, ClientMemory memory)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private const int UnregisteredChecksMax = 30;
    private const int StalledChecksMax = 10;
    private const int StalledChecksAtHardLimitMax = 2;

    /// <summary>Without this limit, slow readers at the hard limit could delay long reads without end.</summary>
    private const int BacklogChecksAtHardLimitMax = 30;

    /// <summary>Without this limit, one slow message could delay all long messages for hours.</summary>
    private const int DelayingChecksMax = 120;

    /// <summary>Less input is no progress. Otherwise single bytes would keep a reservation.</summary>
    private const int ProgressBytesMin = 64 * 1024;

    private long _checks;
    private (long Check, long Bytes) _inputProgress;
    private (long Check, long Bytes) _outputProgress;
    private (long Check, long Messages) _delayingSince;
    private int _backlogChecks;

    /// <summary>Returns the reason to close the connection, or null.</summary>
    public string? Check(bool isRegistered) =>
        ++_checks > UnregisteredChecksMax && !isRegistered ? "the client has not registered in time"
        : IsInputStalled() ? "the client does not complete a long message, and others wait for its memory"
        : IsOutputStalled() ? "the client reads too slowly, and unread answers are at their memory limit"
        : null;

    private bool IsInputStalled()
    {
        if (!input.DelaysOthers || input.ReceivedBytes - _inputProgress.Bytes >= ProgressBytesMin)
        {
            _inputProgress = (_checks, input.ReceivedBytes);
        }
        if (!input.DelaysOthers || input.CompletedMessages != _delayingSince.Messages)
        {
            _delayingSince = (_checks, input.CompletedMessages);
        }
        return _checks - _inputProgress.Check >= StalledChecksMax || _checks - _delayingSince.Check > DelayingChecksMax;
    }

    private bool IsOutputStalled()
    {
        if (!outbox.HasBacklog || outbox.SentBytes != _outputProgress.Bytes)
        {
            _outputProgress = (_checks, outbox.SentBytes);
        }
        var isAtHardLimit = memory.UnsentHardLimit.IsFull;
        _backlogChecks = isAtHardLimit && outbox.HasBacklog ? _backlogChecks + 1 : 0;
        var checksMax = isAtHardLimit ? StalledChecksAtHardLimitMax : StalledChecksMax;
        return _backlogChecks > BacklogChecksAtHardLimitMax
            || (outbox.MustDrain && _checks - _outputProgress.Check >= checksMax);
    }
}
