using System.Text;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Outcomes;

namespace Synod.Hosting.Security;

/// <summary>Proposes the steps of <see cref="RequiredUsers"/>. All waiting requests share one attempt.</summary>
internal sealed class AuthenticationStart(INode node, Authenticator users, string? rootPassword)
{
    /// <summary>Three changes, and the read that finds them done.</summary>
    private const int StepsMax = 4;

    private static readonly Caller s_root = new(AccessState.Root);

    private readonly Lock _starting = new();
    private Task<Failure?>? _attempt;
    private byte[]? _hash = rootPassword is null ? [] : null;

    /// <summary>Why a text cannot be a password, or null.</summary>
    public static string? ProblemOf(string password) =>
        Encoding.UTF8.GetByteCount(password) is 0 or > PasswordHasher.PasswordBytesMax || password.Any(char.IsControl)
            ? $"a password is one line of 1 to {PasswordHasher.PasswordBytesMax} bytes"
            : null;

    /// <returns>Null if authentication is on.</returns>
    public Task<Failure?> RunAsync()
    {
        lock (_starting)
        {
            if (_attempt is not { IsCompleted: false })
            {
                _attempt = AttemptAsync();
            }
            return _attempt;
        }
    }

    private async Task<Failure?> AttemptAsync()
    {
        _hash ??= await users.Passwords.HashAsync(rootPassword!, CancellationToken.None).ConfigureAwait(false);
        for (var step = 0; step < StepsMax; step++)
        {
            var (state, failure) = await node
                .ReadAsync(s_root, linearizable: true, static (_, _) => true, static store => store.Access)
                .ConfigureAwait(false);
            if (failure is not null)
            {
                return failure;
            }
            if (RequiredUsers.NextChange(state, _hash) is not { } change)
            {
                return await users.SettleRevisionAsync().ConfigureAwait(false);
            }
            // The next read shows the result, also if another member was faster.
            var answer = await node.WriteAsync(s_root, change.ToCommand()).ConfigureAwait(false);
            if (change.Action == AccessAction.Enable && answer.Value is AccessOutcome)
            {
                new AuditClient(users.Audit, "node", null, "")
                    .Record("AuthEnable", AuditObject.Of("user", AccessState.Root), AuditResult.Done);
            }
        }
        return Failure.NoLeader;
    }
}
