using System.Net;
using Synod.Engine.Requests;

namespace Synod.Hosting.Audit;

/// <summary>The end of an action. The line has the name in lower case.</summary>
internal enum AuditResult
{
    Done,

    /// <summary>The client reads or writes the rest with further requests, so the node does not see the end.</summary>
    Begun,

    /// <summary>Nothing was changed.</summary>
    Failed,

    /// <summary>It may have been carried out, or may still be.</summary>
    Unknown,

    /// <summary>The client lacks the right, or its login is wrong.</summary>
    Denied,
}

/// <summary>The origin of an action. The default has no trail, and records nothing.</summary>
/// <param name="Trail">Where to record.</param>
/// <param name="Api">The name of the API, as in metrics.</param>
/// <param name="Address">Null for a socket file, and inside the process.</param>
/// <param name="User">Empty for an anonymous client.</param>
internal readonly record struct AuditClient(AuditTrail? Trail, string Api, IPAddress? Address, string User)
{
    public static AuditResult ResultOf(Failure? failure) => failure switch
    {
        null or Failure.AnswerFailed => AuditResult.Done,
        Failure.NotAllowed or Failure.NotAuthenticated or Failure.BadCredentials => AuditResult.Denied,
        Failure.TimedOut or Failure.Stopped or Failure.OutcomeForgotten => AuditResult.Unknown,
        _ => AuditResult.Failed,
    };

    /// <param name="action">The name of the request in its API.</param>
    /// <param name="subject">It must have no password, token, signature or value.</param>
    /// <param name="result">The end of the action.</param>
    /// <returns>False if the line is suppressed.</returns>
    public bool Record(string action, AuditObject subject, AuditResult result) =>
        Trail?.Record(this, action, subject, result) ?? false;

    /// <summary>Like <see cref="Record"/>, for the deletion of a range.</summary>
    public void RecordDeletion(string action, AuditObject subject, AuditResult result) =>
        Trail?.Record(this, action, subject, result, AuditTrail.WaitingMaxForDeletions);

    public bool Denied(string action, AuditObject subject = default) => Record(action, subject, AuditResult.Denied);

    /// <summary>Runs an action that throws unless it is done.</summary>
    public async Task<T> RunAsync<T>(
        string action, AuditObject subject, Func<Task<T>> run, Func<Exception, AuditResult?>? resultOf = null)
    {
        AuditResult? result = AuditResult.Done;
        try
        {
            return await run().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            result = resultOf is null ? AuditResult.Failed : resultOf(e);
            throw;
        }
        finally
        {
            _ = result is not null && Record(action, subject, result.Value);
        }
    }
}
