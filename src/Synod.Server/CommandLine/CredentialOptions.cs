using System.CommandLine;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Hosting;

namespace Synod.Server.CommandLine;

/// <summary>The options of client commands for TLS and logins. They have the names of etcdctl's.</summary>
internal sealed class CredentialOptions
{
    private readonly Option<string> _authority = Create("--cacert", "file", "The authority of the servers, for TLS.");
    private readonly Option<string> _certificate = Create("--cert", "file", "The certificate of this client.");
    private readonly Option<string> _key = Create("--key", "file", "The private key of the certificate.");
    private readonly Option<string> _user = Create("--user", "name:password", "The login; with only a name, it asks.");
    private string? _typed;

    /// <summary>Adds the options to a command.</summary>
    public CredentialOptions(Command command, bool hasPasswords = true)
    {
        command.Add(Profile.CreateOption());
        command.Add(_authority);
        command.Add(_certificate);
        command.Add(_key);
        if (hasPasswords)
        {
            command.Add(_user);
        }
    }

    /// <exception cref="UserErrorException">A file is unusable, or an option is incomplete.</exception>
    public ClientCredentials Read(ParseResult parsed) => Use(parsed, static options => new ClientCredentials(options));

    /// <inheritdoc cref="Read"/>
    public T Use<T>(ParseResult parsed, Func<SynodClientOptions, T> create)
    {
        var login = Text(_user)?.Split(':', 2);
        if (login is [{ Length: > 0 } name])
        {
            _typed ??= Passwords.Ask(name, parsed.InvocationConfiguration.Error);
            login = [name, _typed];
        }
        try
        {
            return create(new SynodClientOptions
            {
                AuthorityFile = PathOf(_authority),
                CertificateFile = PathOf(_certificate),
                KeyFile = PathOf(_key),
                User = login?[0],
                Password = login?.ElementAtOrDefault(1),
            });
        }
        catch (ArgumentException e)
        {
            throw new UserErrorException(e.Message, SynodCommandLine.ExitCodeUsage);
        }

        string? PathOf(Option<string> option) => Text(option) is { } text ? UserPath.Resolve(text) : null;

        // A variable is not a default value of its option, because the help would print the password.
        string? Text(Option<string> option) =>
            parsed.GetValue(option) ?? Profile.Find(parsed.CommandResult, VariableOf(option.Name));
    }

    private static string VariableOf(string option) => "SYNOD_" + option.TrimStart('-').ToUpperInvariant();

    private static Option<string> Create(string name, string value, string description) =>
        new(name) { HelpName = value, Description = $"{description} The default is ${VariableOf(name)}." };
}
