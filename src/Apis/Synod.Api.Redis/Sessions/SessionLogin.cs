using System.Text;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;

namespace Synod.Api.Redis.Sessions;

/// <summary>The login of one connection, with Redis's names and errors.</summary>
internal sealed class SessionLogin(ClientLogin login, ConnectionContext connection)
{
    /// <summary>The user of <c>AUTH password</c>.</summary>
    public const string DefaultUser = "default";

    private const string WrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";
    private const string Unchecked = "TRYAGAIN this node cannot check the user now; the command was not executed";

    public string Name => login.Caller.IsAnonymous ? DefaultUser : login.Caller.Name;

    /// <summary>The name in the counts of requests. It is empty without a login.</summary>
    public string User => login.Caller.Name;

    /// <summary>Whether <c>AUTH password</c> has a password to compare with.</summary>
    public bool HasPassword => login.IsRequired || login.Caller is { Name: DefaultUser, PasswordStamp: not 0 };

    public bool HasEarlyPassword => login.HasEarlyPassword;

    public Rights Rights => login.Rights;

    public bool MustCatchUp => login.MustCatchUp;

    public Task CheckEarlyPasswordAsync() => login.CheckEarlyPasswordAsync(CancellationToken.None);

    /// <summary>Returns null, or the error for the client.</summary>
    public async Task<string?> CatchUpAsync(TimeProvider time)
    {
        var began = time.GetTimestamp();
        var failure = await login.CatchUpAsync().ConfigureAwait(false);
        return failure is null && time.GetElapsedTime(began) <= PromptRegisters.DelayMax ? null : Unchecked;
    }

    /// <summary>Returns null, or the error for the client. After an error the user stays the same.</summary>
    public async Task<string?> LogInAsync(string name, ReadOnlyMemory<byte> password)
    {
        var text = Encoding.UTF8.GetString(password.Span);
        var (caller, failure) = await DisconnectWatch
            .RunAsync(connection.Transport.Input, gone => login.LogInConnectionAsync(name, text, gone))
            .ConfigureAwait(false);
        if (failure is not null)
        {
            return failure == Failure.BadCredentials ? WrongPassword : Unchecked;
        }
        // As in Redis: the default user without a password accepts every password.
        return !caller.IsAnonymous || name == DefaultUser ? null : WrongPassword;
    }

    /// <summary>
    /// Whether the user may get a message now. An event of Sentinel needs no confirmed users, because the leader that
    /// confirms them can be the member that has died.
    /// </summary>
    public async ValueTask<bool> MayReceiveAsync(ReadOnlyMemory<byte> channel)
    {
        if (HasEarlyPassword)
        {
            await CheckEarlyPasswordAsync().ConfigureAwait(false);
        }
        return SentinelChannels.HasEvents(channel.Span)
            ? Rights.IsUser
            : await login.CatchUpAsync().ConfigureAwait(false) is null && Rights.MayRead(channel.Span);
    }

    /// <summary>
    /// Records a command that lacks rights. Any argument can be a secret, and so can the first word of a stranger.
    /// </summary>
    public void Refused(Arguments command, string refusal) => _ = refusal.Split(' ', 2)[0] switch
    {
        "NOPERM" => login.Audit.Denied(command.Name, CommandRights.SubjectOf(Rights, command)),
        "NOAUTH" => login.Audit.Denied("command"),
        _ => false,
    };

    /// <summary>Records the outcome of a command with a script, if the script has lacked a right.</summary>
    public void Evaluated(Command command, ReadOnlySpan<byte> outcome) =>
        _ = ScriptPermissions.DeniedChannelIn(outcome) is { } channel
            && login.Audit.Denied(command.Arguments.Name, AuditObject.Of("channel", channel));

    /// <summary>Records the start of an export of the keys with a prefix.</summary>
    public void Exports(ReadOnlySpan<byte> prefix) =>
        login.Audit.Record("export", AuditObject.Of("prefix", prefix), AuditResult.Begun);

    /// <summary>Records the deletion of one database, or of all.</summary>
    public void Flushed(int? database, long deleted, AuditResult result) => login.Audit.RecordDeletion(
        database is null ? "FLUSHALL" : "FLUSHDB",
        AuditObject.Of("database", $"{database}").And("deleted", $"{deleted}"), result);

    public void LogOut() => login.LogOut();
}
