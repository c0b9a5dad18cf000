%% The node of benches/topics on Erlang/OTP, with the same input and output.
%%
%% With `pg`, a publisher sends to each member of a group. With `relay`, it sends one copy to each
%% other node, which passes it to its local members, as Phoenix.PubSub does.
-module(topics).
-behaviour(gen_server).
-export([main/1, init/1, handle_call/3, handle_cast/2, handle_info/2]).

-define(SUBSCRIBERS, 100000).
-define(TOPICS, 10000).
-define(MESSAGES, 20).

main([Mode, NumberText | Seed]) ->
    Number = list_to_integer(NumberText),
    {ok, _} = pg:start(pg),
    register(relay, spawn(fun relay/0)),
    [pong = net_adm:ping(list_to_atom(Name)) || Name <- Seed],
    io:format("~s~n", [node()]),
    until(fun() -> length(nodes()) == 2 end),

    Own = lists:seq(Number, ?SUBSCRIBERS - 1, 3),
    [ok = pg:join(name(N rem ?TOPICS), start()) || N <- Own],
    Names = [name(N) || N <- lists:seq(Number, ?TOPICS - 1, 3)],
    until(fun() -> lists:all(fun(Name) -> length(pg:get_members(Name)) == 10 end, Names) end),
    io:format("ready~n"),
    loop(list_to_atom(Mode), Names, Own).

loop(Mode, Names, Own) ->
    case io:get_line("") of
        eof -> halt();
        _ ->
            spawn(fun() -> lists:foreach(fun(_) -> round(Mode, Names) end, lists:seq(1, ?MESSAGES)) end),
            lists:foreach(fun(_) -> receive finished -> ok end end, Own),
            io:format("done~n"),
            loop(Mode, Names, Own)
    end.

round(Mode, Names) -> lists:foreach(fun(Name) -> publish(Mode, Name, <<"sixteen bytes...">>) end, Names).

publish(pg, Name, Line) -> send(pg:get_members(Name), Line);
publish(relay, Name, Line) ->
    send([{relay, Node} || Node <- nodes()], {Name, Line}),
    send(pg:get_local_members(Name), Line).

relay() ->
    receive {Name, Line} -> send(pg:get_local_members(Name), Line) end,
    relay().

send(Targets, Message) -> lists:foreach(fun(Target) -> Target ! Message end, Targets).

name(Number) -> <<"room-", (integer_to_binary(Number))/binary>>.

until(IsSo) ->
    case IsSo() of
        true -> ok;
        false -> timer:sleep(50), until(IsSo)
    end.

start() ->
    {ok, Pid} = gen_server:start(?MODULE, self(), []),
    Pid.

init(Main) -> {ok, {Main, 0}}.

handle_info(_, {Main, Handled}) when Handled + 1 == ?MESSAGES -> Main ! finished, {noreply, {Main, 0}};
handle_info(_, {Main, Handled}) -> {noreply, {Main, Handled + 1}}.

handle_call(_, _, State) -> {reply, ok, State}.
handle_cast(_, State) -> {noreply, State}.
