using Synod.Hosting.Limits;
using Synod.Server.CommandLine;

OpenFilesLimit.Raise();
return await SynodCommandLine.RunAsync(args).ConfigureAwait(false);
