// SPDX-License-Identifier: MIT
// C++17 wrapper for libasyncactor: RAII objects, std::function callbacks and std::chrono times.
// actor.h documents the underlying functions; `c_link()` and `c_actor()` return the C handles.
//
// A constructor that fails throws asyncactor::error. An exception from an event callback is passed
// to the link's on_exception() handler, which by default writes it to std::cerr, and the loop
// continues.
#ifndef ASYNCACTOR_ASYNCACTOR_HPP
#define ASYNCACTOR_ASYNCACTOR_HPP

#include <asyncactor/actor.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace asyncactor
{

using event = actor_event; // strings are valid during the callback
using std::chrono::nanoseconds;

class error : public std::runtime_error
{
  public:
    error(int code, const std::string &why) : std::runtime_error(why), code_(code)
    {
    }
    // Returns a value of enum actor_error.
    int code() const noexcept
    {
        return code_;
    }

  private:
    int code_;
};

inline void check(int code, const char *why = nullptr)
{
    if (code < 0) {
        throw error(code, why != nullptr && *why != '\0' ? why : actor_strerror(code));
    }
}

using exception_handler = std::function<void(std::exception_ptr)>;

inline void write_exception(std::exception_ptr thrown)
{
    try {
        std::rethrow_exception(thrown);
    } catch (const std::exception &e) {
        std::cerr << "libasyncactor: a callback has thrown: " << e.what() << std::endl;
    } catch (...) {
        std::cerr << "libasyncactor: a callback has thrown" << std::endl;
    }
}

// --- Configurations: setters can be chained in any order -----------------------------------------

class link_config
{
  public:
    link_config() : config_(actor_link_config_new(), actor_link_config_free)
    {
        check(config_ ? ACTOR_OK : ACTOR_ENOMEM);
    }
    link_config &name(const std::string &text)
    {
        actor_link_config_set_name(get(), text.c_str());
        return *this;
    }
    link_config &url(const std::string &text)
    {
        actor_link_config_set_url(get(), text.c_str());
        return *this;
    }
    link_config &prefix(const std::string &text)
    {
        actor_link_config_set_prefix(get(), text.c_str());
        return *this;
    }
    link_config &login(const std::string &user, const std::string &password)
    {
        actor_link_config_set_login(get(), user.c_str(), password.c_str());
        return *this;
    }
    link_config &keepalive(nanoseconds time)
    {
        actor_link_config_set_keepalive(get(), time.count());
        return *this;
    }
    link_config &tag(const std::string &key, const std::string &text)
    {
        actor_link_config_set_tag(get(), key.c_str(), text.c_str());
        return *this;
    }
    link_config &log(actor_log_level level, std::function<void(actor_log_level, const char *)> log)
    {
        level_ = level;
        log_ = std::move(log);
        return *this;
    }
    link_config &on_exception(exception_handler handler)
    {
        on_exception_ = std::move(handler);
        return *this;
    }
    // Returns the C configuration, for settings that have no wrapper.
    actor_link_config *get() const noexcept
    {
        return config_.get();
    }

  private:
    friend class link;
    std::shared_ptr<actor_link_config> config_;
    actor_log_level level_ = ACTOR_LOG_NOTICE;
    std::function<void(actor_log_level, const char *)> log_;
    exception_handler on_exception_ = write_exception;
};

class group_config
{
  public:
    explicit group_config(const std::string &group = "default")
        : config_(actor_config_new(), actor_config_free)
    {
        check(config_ ? ACTOR_OK : ACTOR_ENOMEM);
        actor_config_set_group(get(), group.c_str());
    }
    group_config &cycle(nanoseconds time)
    {
        actor_config_set_cycle(get(), time.count());
        return *this;
    }
    group_config &gap(nanoseconds time)
    {
        actor_config_set_gap(get(), time.count());
        return *this;
    }
    group_config &value(const std::string &json)
    {
        actor_config_set_value(get(), json.c_str());
        return *this;
    }
    group_config &prefer(int amount)
    {
        actor_config_set_prefer(get(), amount);
        return *this;
    }
    group_config &enabled(bool is_enabled)
    {
        actor_config_set_enabled(get(), is_enabled);
        return *this;
    }
    // Returns the C configuration, for settings that have no wrapper.
    actor_config *get() const noexcept
    {
        return config_.get();
    }

  private:
    std::shared_ptr<actor_config> config_;
};

// --- Links ---------------------------------------------------------------------------------------

class link
{
  public:
    explicit link(const link_config &config = link_config()) : inside_(std::make_shared<inside>())
    {
        inside_->log = config.log_;
        inside_->on_exception = config.on_exception_;
        if (inside_->log) {
            actor_link_config_set_log(config.get(), config.level_, write_line, inside_.get());
        }
        int code = actor_link_new(&inside_->link, config.get());
        check(code, actor_link_config_why(config.get()));
    }
    void run()
    {
        check(actor_link_run(c_link()));
    }
    // Runs the event loop in a new thread.
    void start()
    {
        check(actor_link_start(c_link()));
    }
    void stop()
    {
        actor_link_stop(c_link());
    }
    void shutdown()
    {
        actor_link_shutdown(c_link());
    }
    bool is_up() const
    {
        return actor_link_is_up(c_link());
    }
    // Returns the next event of the actors that have no callback, or nullptr on timeout.
    const event *next(nanoseconds timeout = nanoseconds(-1))
    {
        const event *next = nullptr;
        check(actor_link_next(c_link(), &next, timeout.count()));
        return next;
    }
    actor_link *c_link() const noexcept
    {
        return inside_->link;
    }

  private:
    friend class actor;
    // Actors share ownership of this state, so links and actors may be destroyed in any order.
    struct inside {
        actor_link *link = nullptr;
        std::function<void(actor_log_level, const char *)> log;
        exception_handler on_exception;
        inside() = default;
        inside(const inside &) = delete;
        inside &operator=(const inside &) = delete;
        ~inside()
        {
            actor_link_free(link);
        }
    };
    static void write_line(void *context, actor_log_level level, const char *line) noexcept
    {
        try {
            static_cast<inside *>(context)->log(level, line);
        } catch (...) { // an exception from the log callback cannot be logged
        }
    }
    std::shared_ptr<inside> inside_;
};

// --- Actors --------------------------------------------------------------------------------------

class actor
{
  public:
    // Without a callback, events are queued for link::next().
    actor(const link &at, const group_config &config,
          std::function<void(actor &, const event &)> on_event = nullptr)
        : state_(std::make_shared<state>())
    {
        state_->link = at.inside_;
        state_->self = this;
        state_->on_event = std::move(on_event);
        int code = actor_new(&state_->actor, at.c_link(), config.get(),
                             state_->on_event ? tell : actor_keep_event, state_.get());
        check(code, code == ACTOR_EINVAL ? actor_config_why(config.get()) : nullptr);
    }
    actor(actor &&other) noexcept : state_(std::move(other.state_))
    {
        if (state_) {
            state_->self = this;
        }
    }
    actor &operator=(actor &&other) noexcept
    {
        leave();
        state_ = std::move(other.state_);
        if (state_) {
            state_->self = this;
        }
        return *this;
    }
    actor(const actor &) = delete;
    actor &operator=(const actor &) = delete;
    ~actor()
    {
        leave();
    }

    // Leaves the group. May be called from the actor's own callback.
    void leave() noexcept
    {
        if (state_ && state_->actor != nullptr) {
            actor_free(std::exchange(state_->actor, nullptr));
        }
        state_.reset();
    }

    // Returns whether this node holds `roles` (enum actor_roles) for at least `time`. Call it
    // before each action.
    bool may_act(unsigned roles, nanoseconds time = nanoseconds(0)) const noexcept
    {
        return actor_may_act(c_actor(), roles, time.count());
    }
    std::string leader() const
    {
        std::array<char, 65> name{};
        actor_leader(c_actor(), name.data(), name.size());
        return name.data();
    }
    // Returns the index (0: none) and the number of members.
    std::pair<unsigned, unsigned> index() const
    {
        uint32_t total = 0;
        unsigned index = actor_index(c_actor(), &total);
        return {index, total};
    }
    std::vector<std::string> members() const
    {
        std::vector<std::string> names;
        names.reserve(actor_members(c_actor(), nullptr, nullptr));
        actor_members(c_actor(), add_name, &names);
        return names;
    }
    void set_value(const std::string &json)
    {
        check(actor_set_value(c_actor(), json.c_str()));
    }
    void enable()
    {
        check(actor_enable(c_actor()));
    }
    void disable()
    {
        check(actor_disable(c_actor()));
    }
    void hand_over(const std::string &node)
    {
        check(actor_hand_over(c_actor(), node.c_str()));
    }
    void drained()
    {
        check(actor_drained(c_actor()));
    }
    ::actor *c_actor() const noexcept
    {
        return state_ ? state_->actor : nullptr;
    }

  private:
    struct state : std::enable_shared_from_this<state> {
        ::actor *actor = nullptr;
        asyncactor::actor *self = nullptr;
        std::function<void(asyncactor::actor &, const event &)> on_event;
        std::shared_ptr<asyncactor::link::inside> link;
    };
    // Keeps a reference to the state, because the callback may destroy the actor.
    static void tell(void *context, ::actor *c_actor, const event *event) noexcept
    {
        std::shared_ptr<state> kept = static_cast<state *>(context)->shared_from_this();
        kept->actor = c_actor; // the first event is emitted before actor_new() returns
        try {
            kept->on_event(*kept->self, *event);
        } catch (...) {
            try {
                kept->link->on_exception(std::current_exception());
            } catch (...) { // the handler itself has thrown; no other handler exists
            }
        }
    }
    static void add_name(void *context, const char *name, uint32_t) noexcept
    {
        // members() has reserved the vector's capacity.
        static_cast<std::vector<std::string> *>(context)->emplace_back(name);
    }
    std::shared_ptr<state> state_;
};

} // namespace asyncactor

#endif
