// Tests find their files beside their assembly, which is the first argument.
AppContext.SetData("APP_CONTEXT_BASE_DIRECTORY", Path.GetDirectoryName(Path.GetFullPath(args[0])));
return Xunit.ConsoleClient.Program.Main(args);
